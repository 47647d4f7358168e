// The methods of the administration API, a row each: its name, whether it changes something, the least role that may
// call it, its parameters, and its handler. A new method also needs a line in docs/reference/admin-api.md; `./dev check
// pages` compares the two.
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/parameters.hpp"

namespace mainstay::runtime {

// The short names stay in a namespace of their own, because several sources are compiled in one go.
namespace method_rows {

using handlers::submit;
using request = admin_request;
using enum access_role;

constexpr bool changes = true;
constexpr bool reads = false;

constexpr admin_parameter text(std::string_view name) { return {name, admin_parameter::type::text}; }
constexpr admin_parameter flag(std::string_view name) { return {name, admin_parameter::type::flag}; }
constexpr admin_parameter number(std::string_view name) { return {name, admin_parameter::type::number}; }
constexpr admin_parameter list(std::string_view name) { return {name, admin_parameter::type::list}; }

// These must name something that the configuration has, and so must the `node` beside them.
constexpr auto known_package = text("package").required().checked_by(handlers::look_up_package);
constexpr auto known_resource = text("resource").required().checked_by(handlers::look_up_resource);

// clang-format off
const std::vector<admin_method> table{
    {"status", reads, monitor, {}, handlers::status},

    {"package.start", changes, package_admin,
     {known_package, text("node"), text("to"), list("without")}, handlers::package_start},
    {"package.halt", changes, package_admin, {known_package, text("node"), flag("partial")}, handlers::package_halt},
    {"package.move", changes, package_admin, {known_package, text("node")}, handlers::package_move},
    {"package.reset_restarts", changes, package_admin, {known_package, text("node"), text("service")},
     [](request& r) { submit(r, cluster::restarts_reset{r.package_name(), r.node_name(), r.text("service")}); }},
    {"package.enable", changes, package_admin, {known_package, text("node"), flag("if_new")},
     handlers::package_enable},
    {"package.disable", changes, package_admin, {known_package, text("node"), text("reason")},
     handlers::package_disable},
    {"package.maintenance", changes, package_admin,
     {known_package, text("node"), flag("on").required("true or false"), text("reason"), number("until")},
     handlers::package_maintenance},
    {"package.pin", changes, package_admin, {known_package, text("node").required(), text("reason"), number("until")},
     [](request& r) { submit(r, cluster::package_pin{r.package_name(), r.node_name(), r.text("reason"), r.until()}); }},
    {"package.unpin", changes, package_admin, {known_package},
     [](request& r) { submit(r, cluster::package_pin{r.package_name(), "", "", {}}); }},

    {"resource.set", changes, root, {known_resource, text("node"), text("value").required()},
     [](request& r) {
         submit(r, cluster::resource_set{r.text("resource"), handlers::node_of_resource(r), r.text("value")});
     }},
    {"resource.get", reads, monitor, {known_resource, text("node")}, handlers::resource_get},
    {"resource.list", reads, monitor, {}, handlers::resource_list},

    {"node.run", changes, full_admin, {text("node").required()},
     handlers::node_run},
    {"node.halt", changes, full_admin, {text("node").required()}, handlers::node_halt},
    {"node.detach", changes, root, {text("node").required(), text("reason")}, handlers::node_detach},
    {"node.attach", changes, root, {text("node").required()},
     [](request& r) { submit(r, cluster::node_attach{r.text("node")}); }},
    {"node.fence", changes, root, {text("node").required(), text("device")}, handlers::node_fence},
    {"node.report", reads, root, {text("node").required(), text("log"), number("offset")}, handlers::node_report},

    {"cluster.run", changes, full_admin, {}, [](request& r) { submit(r, cluster::cluster_admin{true}); }},
    {"cluster.halt", changes, full_admin, {}, [](request& r) { submit(r, cluster::cluster_admin{false}); }},
    {"cluster.detach", changes, root, {text("reason")},
     [](request& r) { submit(r, cluster::node_detach{"", r.text("reason")}); }},
    {"cluster.attach", changes, root, {text("reason")}, [](request& r) { submit(r, cluster::node_attach{""}); }},
    {"cluster.certify", changes, root, {list("nodes"), flag("abandon"), flag("confirm")}, handlers::cluster_certify},
    // The key is not changed through the log, so there is no plan of it.
    {"cluster.key", reads, root, {list("without"), number("wait_ms")}, handlers::cluster_key},
    {"cluster.key_given", changes, root, {text("name").required()}, handlers::cluster_key_given},
    {"cluster.check", reads, root,
     {list("files").required(handlers::files_example), list("remove"), list("absent"), text("since")},
     handlers::cluster_check},
    {"cluster.apply", changes, root,
     {list("files").required(handlers::files_example), list("remove"), list("absent"), text("since")},
     handlers::cluster_apply},
    {"cluster.get", reads, monitor, {}, handlers::cluster_get},

    {"simulate", reads, monitor, {list("happenings")}, handlers::simulate},
    {"explain", reads, monitor, {text("package").required(), text("node"), number("at")}, handlers::explain},
    {"proof", reads, monitor, {text("package").required()}, handlers::proof},
    {"timing", reads, monitor, {}, handlers::timing},
    {"history", reads, monitor,
     {text("package"), text("node"), number("limit"), number("before"), number("from_time")}, handlers::history},
    {"watch", reads, monitor, {text("package"), text("node"), number("since")}, handlers::watch},
    {"plugins.list", reads, root, {}, handlers::plugins_list},
    {"plugins.info", reads, root, {text("name").required()}, handlers::plugins_info},
};
// clang-format on

}  // namespace method_rows

std::span<const admin_method> all_admin_methods() { return method_rows::table; }

}  // namespace mainstay::runtime
