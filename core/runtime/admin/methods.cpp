#include "runtime/admin/methods.hpp"

#include <nlohmann/json.hpp>

#include "base/limits.hpp"
#include "runtime/admin/handlers.hpp"
#include "runtime/admin/history.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/admin/parameters.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;

// The parser makes an object of each value, and copies what is nested. So both are counted first; the count of values
// may be too high. Returns the limit that the line breaks, or nothing.
std::string against_parsing(const std::string& line, std::size_t values_max) {
    std::size_t values = 0;
    std::size_t depth = 0;
    bool quoted = false;
    for (std::size_t i = 0; i < line.size(); ++i) {
        if (line[i] == '"') quoted = !quoted;
        if (quoted && line[i] == '\\') ++i;
        if (quoted) continue;
        bool opens = line[i] == '[' || line[i] == '{';
        if ((opens || line[i] == ',') && ++values > values_max)
            return "a request may have at most " + std::to_string(values_max) + " values";
        if (opens && ++depth > limits::request_depth)
            return "a request may nest at most " + std::to_string(limits::request_depth) + " deep";
        if ((line[i] == ']' || line[i] == '}') && depth > 0) --depth;
    }
    return {};
}

// Packages, resources and scripts have their own words for a verb that they don't know.
void answer_without_row(admin_request& request, const std::string& method) {
    auto message = "there is no method " + method;
    if (method.starts_with("script.")) return handlers::script_call(request, method.substr(method.find('.') + 1));
    if (method.starts_with("package.")) {
        if (request.text("package").empty())
            return request.error(admin_error::bad_params, "package is missing", {{"expected", "package"}});
        if (!handlers::look_up_package(request)) return;
    } else if (method.starts_with("resource.")) {
        if (!request.needs_cluster()) return;
    } else {
        message += "; docs/reference/admin-api.md lists them";
    }
    request.error(admin_error::no_method, message);
}

}  // namespace

std::optional<watch_filter> admin_methods::handle(const std::string& line, const admin_caller& caller, send_line send) {
    json id;
    auto refuse = [&](admin_error code, const std::string& why) {
        send(error_text(id, static_cast<std::int64_t>(code), why, nullptr));
        return std::nullopt;
    };
    auto values_max = caller.is_root() ? limits::request_values : limits::user_request_values;
    if (auto wrong = against_parsing(line, values_max); !wrong.empty()) return refuse(admin_error::no_request, wrong);
    auto message = json::parse(line, nullptr, false);
    if (message.is_discarded())
        return refuse(admin_error::no_json, "that is no JSON; one request per line was expected");
    bool whole = message.is_object() && message.contains("method") && message["method"].is_string();
    if (message.is_object() && message.contains("id") && (message["id"].is_number() || message["id"].is_string()))
        id = message["id"];
    if (!whole || id.is_null())
        return refuse(admin_error::no_request, "a JSON-RPC 2.0 request with method and id was expected");
    json params;
    if (message.contains("params")) params = std::move(message["params"]);
    if (params.is_null()) params = json::object();
    if (!params.is_object()) return refuse(admin_error::bad_params, "params has to be an object");
    auto method = message["method"].get<std::string>();
    if (auto wrong = wrong_parameter(method, params); !wrong.empty()) return refuse(admin_error::bad_params, wrong);

    auto request = std::make_shared<admin_request>(backend_, caller, std::move(send), std::move(id), std::move(params));
    const auto* row = find_admin_method(method);
    if (!caller.is_root() && !handlers::admit_user(*request, row)) return std::nullopt;
    if (row == nullptr) {
        answer_without_row(*request, method);
    } else if (needs_parameters(*request, row->parameters)) {
        row->handle(*request);
    }
    return request->watches;
}

std::optional<std::string> admin_methods::event_line(const node::happened& item, const watch_filter& filter) {
    if (!is_about(item, filter.package, filter.node)) return std::nullopt;
    return R"({"jsonrpc":"2.0","method":"event","params":)" + entry_json(item) + '}';
}

std::string admin_methods::lagged_line(std::uint64_t since) {
    json params{{"index", since},
                {"time", wall_now().us},
                {"kind", "stream_lagged"},
                {"severity", "warning"},
                {"text", "read too slowly: what came after " + std::to_string(since) + " was left out"}};
    return dump({{"jsonrpc", "2.0"}, {"method", "event"}, {"params", std::move(params)}});
}

std::string admin_methods::error_line(std::int64_t number, const std::string& message) {
    return error_text(nullptr, number, message, nullptr);
}

}  // namespace mainstay::runtime
