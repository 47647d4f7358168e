// The methods of the administration API, a row each: its name, whether it changes something, its parameters, and its
// handler. A new method also needs a line in docs/reference/admin-api.md; `./dev check pages` compares the two.
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/parameters.hpp"

namespace mainstay::runtime {

// The short names stay in a namespace of their own, because several sources are compiled in one go.
namespace method_rows {

using handlers::submit;
using request = admin_request;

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
    {"status", reads, {}, handlers::status},

    {"package.start", changes, {known_package, text("node"), text("to"), list("without")}, handlers::package_start},
    {"package.halt", changes, {known_package, text("node"), flag("partial")}, handlers::package_halt},
    {"package.move", changes, {known_package, text("node")},
     [](request& r) { submit(r, cluster::package_move{r.package_name(), r.node_name()}); }},
    {"package.reset_restarts", changes, {known_package, text("node"), text("service")},
     [](request& r) { submit(r, cluster::restarts_reset{r.package_name(), r.node_name(), r.text("service")}); }},
    {"package.enable", changes, {known_package, text("node")},
     [](request& r) { submit(r, cluster::package_switching{r.package_name(), r.node_name(), true}); }},
    {"package.disable", changes, {known_package, text("node")},
     [](request& r) { submit(r, cluster::package_switching{r.package_name(), r.node_name(), false}); }},
    {"package.maintenance", changes,
     {known_package, text("node"), flag("on").required("true or false"), text("reason"), number("until")},
     handlers::package_maintenance},
    {"package.pin", changes, {known_package, text("node").required(), text("reason"), number("until")},
     [](request& r) { submit(r, cluster::package_pin{r.package_name(), r.node_name(), r.text("reason"), r.until()}); }},
    {"package.unpin", changes, {known_package},
     [](request& r) { submit(r, cluster::package_pin{r.package_name(), "", "", {}}); }},

    {"resource.set", changes, {known_resource, text("node"), text("value").required()},
     [](request& r) {
         submit(r, cluster::resource_set{r.text("resource"), handlers::node_of_resource(r), r.text("value")});
     }},
    {"resource.get", reads, {known_resource, text("node")}, handlers::resource_get},
    {"resource.list", reads, {}, handlers::resource_list},

    {"node.run", changes, {text("node").required()},
     [](request& r) { submit(r, cluster::node_admin{r.text("node"), true}); }},
    {"node.halt", changes, {text("node").required()},
     [](request& r) { submit(r, cluster::node_admin{r.text("node"), false}); }},
    {"node.detach", changes, {text("node").required(), text("reason")},
     [](request& r) { submit(r, cluster::node_detach{r.text("node"), r.text("reason")}); }},
    {"node.attach", changes, {text("node").required()},
     [](request& r) { submit(r, cluster::node_attach{r.text("node")}); }},
    {"node.fence", changes, {text("node").required()},
     [](request& r) { submit(r, cluster::fence_node{r.text("node")}); }},
    {"node.report", reads, {text("node").required(), text("log"), number("offset")}, handlers::node_report},

    {"cluster.run", changes, {}, [](request& r) { submit(r, cluster::cluster_admin{true}); }},
    {"cluster.halt", changes, {}, [](request& r) { submit(r, cluster::cluster_admin{false}); }},
    {"cluster.detach", changes, {text("reason")},
     [](request& r) { submit(r, cluster::node_detach{"", r.text("reason")}); }},
    {"cluster.attach", changes, {text("reason")}, [](request& r) { submit(r, cluster::node_attach{""}); }},
    {"cluster.certify", changes, {list("nodes"), flag("abandon"), flag("confirm")}, handlers::cluster_certify},
    // The key is not changed through the log, so there is no plan of it.
    {"cluster.key", reads, {list("without"), number("wait_ms")}, handlers::cluster_key},
    {"cluster.key_given", changes, {text("name").required()}, handlers::cluster_key_given},
    {"cluster.check", reads,
     {list("files").required(handlers::files_example), list("remove"), list("absent"), text("since")},
     handlers::cluster_check},
    {"cluster.apply", changes,
     {list("files").required(handlers::files_example), list("remove"), list("absent"), text("since")},
     handlers::cluster_apply},
    {"cluster.get", reads, {}, handlers::cluster_get},

    {"simulate", reads, {list("happenings")}, handlers::simulate},
    {"explain", reads, {text("package").required(), text("node"), number("at")}, handlers::explain},
    {"proof", reads, {text("package").required()}, handlers::proof},
    {"timing", reads, {}, handlers::timing},
    {"history", reads, {text("package"), text("node"), number("limit"), number("before")}, handlers::history},
    {"watch", reads, {text("package"), text("node"), number("since")}, handlers::watch},
    {"plugins.list", reads, {}, handlers::plugins_list},
    {"plugins.info", reads, {text("name").required()}, handlers::plugins_info},
};
// clang-format on

}  // namespace method_rows

std::span<const admin_method> all_admin_methods() { return method_rows::table; }

}  // namespace mainstay::runtime
