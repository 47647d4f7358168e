#include "runtime/admin/request.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/controls.hpp"
#include "model/problem.hpp"
#include "runtime/admin/json_text.hpp"
#include "runtime/admin/users.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;

bool deeper_than(const json& item, int levels) {
    if (!item.is_structured()) return false;
    return levels == 0 ||
           std::any_of(item.begin(), item.end(), [levels](const json& each) { return deeper_than(each, levels - 1); });
}

const json& given_or_null(const json& params, std::string_view name) {
    static const json not_given;
    auto found = params.find(std::string(name));
    return found == params.end() ? not_given : *found;
}

}  // namespace

std::string error_text(const json& id, std::int64_t code, const std::string& message, json data) {
    json error{{"code", code}, {"message", message}};
    if (!data.is_null()) error["data"] = std::move(data);
    return dump({{"jsonrpc", "2.0"}, {"id", id}, {"error", std::move(error)}});
}

struct admin_request::parsed {
    json id;
    json params;
};

admin_request::admin_request(admin_backend& backend, admin_caller caller, admin_methods::send_line send, json id,
                             json params)
    : backend_(backend),
      caller_(std::move(caller)),
      // The cluster takes shutdown@NODE for the stop of a node's service, and some systems have such a user.
      actor_((caller_.user == "shutdown" ? "user shutdown" : without_controls(caller_.user)) + "@" +
             backend.core().name()),
      send_(std::move(send)),
      parsed_(std::make_unique<const parsed>(parsed{std::move(id), std::move(params)})) {}

admin_request::~admin_request() = default;

std::shared_ptr<const cluster::state> admin_request::copy_of_state() const {
    return assumed ? assumed : std::make_shared<const cluster::state>(state());
}

const json& admin_request::params() const { return parsed_->params; }

bool admin_request::has(std::string_view name) const { return !given_or_null(params(), name).is_null(); }

std::string admin_request::text(std::string_view name) const {
    const auto& value = given_or_null(params(), name);
    return value.is_string() ? value.get<std::string>() : std::string();
}

std::int64_t admin_request::number(std::string_view name, std::int64_t otherwise) const {
    const auto& value = given_or_null(params(), name);
    return value.is_number_integer() ? value.get<std::int64_t>() : otherwise;
}

bool admin_request::is_true(std::string_view name) const { return given_or_null(params(), name) == true; }

std::vector<std::string> admin_request::names_in(std::string_view list) const {
    std::vector<std::string> names;
    const auto& value = given_or_null(params(), list);
    if (!value.is_array()) return names;
    for (const auto& item : value)
        if (item.is_string()) names.push_back(item.get<std::string>());
    return names;
}

std::string admin_request::package_name() const {
    auto name = text("package");
    return name.substr(0, name.find('@'));
}

std::string admin_request::node_name() const {
    auto name = text("package");
    auto at = name.find('@');
    return at == std::string::npos ? text("node") : name.substr(at + 1);
}

std::optional<wall_time> admin_request::until() const {
    auto when = number("until", 0);
    return when > 0 ? std::optional(wall_time{std::min(when, codec::longest_span)}) : std::nullopt;
}

duration admin_request::patience() const {
    // A user's request must not wait long for a leader: the role may be taken away meanwhile.
    std::int64_t longest = caller_.is_root() ? 3'600'000 : 30'000;
    return duration{std::clamp<std::int64_t>(number("wait_ms", 30'000), 1, longest) * 1000};
}

bool admin_request::work_beside(std::function<void()> work, std::function<void()> then) {
    if (caller_.is_root()) return backend_.work_beside(std::move(work), std::move(then));
    return caller_.users->work_beside(std::move(work), std::move(then));
}

bool admin_request::is_deeper_than(int levels) const { return deeper_than(params(), levels); }

void admin_request::answer(json value) const {
    send_(dump({{"jsonrpc", "2.0"}, {"id", parsed_->id}, {"result", std::move(value)}}));
}

void admin_request::answer_text(std::string_view object, const json& more) const {
    auto line = R"({"jsonrpc":"2.0","id":)" + dump(parsed_->id) + R"(,"result":{)";
    line.reserve(line.size() + object.size() + 1);
    if (!more.empty()) {
        const auto members = dump(more);
        line.append(members, 1, members.size() - 2).append(object == "{}" ? "" : ",");
    }
    line.append(object.substr(1)) += '}';
    send_(std::move(line));
}

void admin_request::error(admin_error code, const std::string& message) const { error(code, message, nullptr); }

void admin_request::error(admin_error code, const std::string& message, json data) const {
    send_(error_text(parsed_->id, static_cast<std::int64_t>(code), message, std::move(data)));
}

void admin_request::progress(const std::string& text) const {
    send_(dump({{"jsonrpc", "2.0"},
                {"method", "progress"},
                {"params", {{"id", parsed_->id}, {"time", wall_now().us}, {"text", text}}}}));
}

bool admin_request::needs_cluster() const {
    if (!state().formed()) error(admin_error::not_formed, "this node is in no cluster yet");
    return state().formed();
}

bool admin_request::needs_node(const std::string& name) const {
    if (state().find_node(name)) return true;
    std::vector<std::string_view> words;
    for (const auto& known : state().config.cluster.nodes) words.push_back(known.name);
    error(admin_error::not_found, "there is no node " + name + " in the configuration",
          {{"nearest", nearest_word(name, words)}});
    return false;
}

}  // namespace mainstay::runtime
