// One request of the administration API while it is being answered: its parameters, and the ways to answer it.
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "runtime/admin/methods.hpp"

namespace mainstay::runtime {

// docs/reference/admin-api.md says what they mean.
enum class admin_error : int {
    no_json = -32700,
    no_request = -32600,
    no_method = -32601,
    bad_params = -32602,
    refused = 1,
    failed = 2,
    no_leader = 3,
    unconfirmed = 4,
    not_formed = 5,
    not_found = 6,
    denied = 7,
    invalid = 8,
};

// `data` is left out if it is null.
[[nodiscard]] std::string error_text(const nlohmann::ordered_json& id, std::int64_t code, const std::string& message,
                                     nlohmann::ordered_json data);

// A handler that answers later keeps the request alive with shared_from_this().
class admin_request : public std::enable_shared_from_this<admin_request> {
public:
    using json = nlohmann::ordered_json;

    admin_request(admin_backend& backend, admin_caller caller, admin_methods::send_line send, json id, json params);
    ~admin_request();

    [[nodiscard]] admin_backend& backend() const { return backend_; }
    [[nodiscard]] const node::node& core() const { return backend_.core(); }
    [[nodiscard]] const cluster::state& state() const { return core().state(); }
    // Work beside the core needs a state that does not change under it.
    [[nodiscard]] std::shared_ptr<const cluster::state> copy_of_state() const;
    [[nodiscard]] const admin_caller& caller() const { return caller_; }
    [[nodiscard]] const std::string& actor() const { return actor_; }
    void act_as(std::string actor) { actor_ = std::move(actor); }

    // A parameter that is not given reads as empty or false.
    [[nodiscard]] const json& params() const;
    [[nodiscard]] bool has(std::string_view name) const;
    [[nodiscard]] std::string text(std::string_view name) const;
    [[nodiscard]] std::int64_t number(std::string_view name, std::int64_t otherwise) const;
    [[nodiscard]] bool is_true(std::string_view name) const;
    // Items of the list that are no texts are skipped.
    [[nodiscard]] std::vector<std::string> names_in(std::string_view list) const;
    // `package` may be PACKAGE@NODE, as the status calls it. These two take it apart.
    [[nodiscard]] std::string package_name() const;
    [[nodiscard]] std::string node_name() const;
    [[nodiscard]] std::optional<wall_time> until() const;
    [[nodiscard]] duration patience() const;
    // Writing JSON recurses, so what came from outside is written only when it is known to be flat enough.
    [[nodiscard]] bool is_deeper_than(int levels) const;

    void answer(json value) const;
    // `object` is the text of a JSON object, and gets the members of `more`. Parsing a large one would stall the loop.
    void answer_text(std::string_view object, const json& more) const;
    void error(admin_error code, const std::string& message) const;
    void error(admin_error code, const std::string& message, json data) const;
    void progress(const std::string& text) const;
    void send(std::string line) const { send_(std::move(line)); }

    // These answer with an error when they return false.
    [[nodiscard]] bool needs_cluster() const;
    [[nodiscard]] bool needs_node(const std::string& name) const;

    // Runs `work` in another thread, so it may look at copies only. `then` gets its result in the loop.
    template <class Work, class Then>
    void beside_core(Work work, Then then) {
        auto made = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
        bool taken = work_beside(
            [made, work = std::move(work)]() mutable { made->emplace(work()); },
            [made, self = shared_from_this(), then = std::move(then)]() mutable { then(*self, std::move(**made)); });
        if (!taken) error(admin_error::refused, "too many long questions at once; ask again in a moment");
    }

    std::optional<watch_filter> watches;            // `watch` sets it for the connection
    std::shared_ptr<const cluster::state> assumed;  // if set, copy_of_state() returns this
    std::shared_ptr<void> place;                    // among the waiting commands of a user

private:
    struct parsed;

    bool work_beside(std::function<void()> work, std::function<void()> then);

    admin_backend& backend_;
    admin_caller caller_;
    std::string actor_;
    admin_methods::send_line send_;
    std::unique_ptr<const parsed> parsed_;
};

}  // namespace mainstay::runtime
