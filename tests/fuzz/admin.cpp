// Lines on the administration socket. A real node that leads a cluster of one carries them out. Every answer is one
// line of JSON, and a user who may only read changes nothing.
// Nothing is run on this machine: no plugin is installed, and no program is looked at.
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <nlohmann/json.hpp>

#include "formed_node.hpp"
#include "input.hpp"
#include "runtime/admin/methods.hpp"
#include "runtime/admin/users.hpp"

namespace {

using namespace mainstay;

constexpr const char* policies =
    "user_name watcher\nuser_host CLUSTER_MEMBER_NODE\nuser_role monitor\n"
    "user_name operator\nuser_host n1\nuser_role package_admin\n"
    "user_name chief\nuser_host n1\nuser_role full_admin\n";

class lone_leader : public runtime::admin_backend {
public:
    lone_leader() {
        step(node::guard_hello{});
        for (int i = 0; i < 200; ++i) {
            at_.now += duration{100'000};
            step(node::tick{});
        }
        fuzz::must(core_.state().formed() && core_.log().leads());
    }

    [[nodiscard]] const node::node& core() const override { return core_; }
    [[nodiscard]] std::vector<runtime::link_status> links() const override { return {}; }
    [[nodiscard]] const std::string& plugin_dir() const override { return core_.name(); }
    [[nodiscard]] std::vector<std::string> machine_troubles() const override { return {}; }
    [[nodiscard]] std::vector<runtime::shared_port> ports_shared() const override { return {}; }
    [[nodiscard]] std::string restart_trouble() const override { return {}; }
    [[nodiscard]] std::string initial_problem() const override { return {}; }
    void list_plugins(runtime::plugin_catalog::handler done) override { done(runtime::plugin_list{}); }
    void try_plugins(const std::vector<plugin::instance_config>& list,
                     runtime::plugin_catalog::trials_handler done) override {
        done(std::vector<plugin::trial>(list.size()));
    }
    void look_at_programs(const std::map<std::string, std::vector<std::string>>&, looks_handler done) override {
        done({});
    }
    void validate_scripts(const std::vector<script_to_validate>&, validations_handler done) override { done({}); }
    void change_key(const std::vector<std::string>&, runtime::key_change::handlers tell) override {
        changed_ = true;
        tell.changed(fail("no key"));
    }
    void ask_report(node::report_message, runtime::node_reports::handler done) override { done(fail("no logs")); }
    bool work_beside(std::function<void()> work, std::function<void()> then) override {
        work();
        then();
        return true;
    }
    void ask(node::admin_body body, const std::string& actor, duration patience, progress_handler,
             done_handler done) override {
        const auto* command = std::get_if<cluster::command_body>(&body);
        const auto* event = command != nullptr ? std::get_if<cluster::cluster_event>(command) : nullptr;
        changed_ = changed_ || event == nullptr || event->event != "access_refused";
        last_ = {++calls_, node::admin_result::unconfirmed, "still at work"};
        step(node::admin_call{calls_, actor, patience, std::move(body)});
        done(node::admin_done(last_));
    }
    [[nodiscard]] bool was_changed() const { return changed_; }

private:
    // The disk confirms each write at once.
    void step(const node::input& item) {
        core_.step(item, at_);
        const auto before = writes_;
        for (const auto& output : core_.take_outputs()) {
            if (std::holds_alternative<node::store>(output)) ++writes_;
            if (const auto* done = std::get_if<node::admin_done>(&output)) last_ = *done;
        }
        if (writes_ != before) step(node::stored{writes_});
    }

    node::node core_ = fuzz::formed_node(1, policies);
    node::moment at_ = fuzz::first_moment;
    node::admin_done last_;
    std::uint64_t calls_ = 0;
    std::uint64_t writes_ = 0;
    bool changed_ = false;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const lone_leader fresh;
    auto daemon = fresh;
    runtime::admin_methods methods(daemon);
    boost::asio::io_context loop;
    runtime::admin_users users(loop);
    // The length of the input chooses the caller, so that every known request is soon tried by each of them.
    const std::array<runtime::admin_caller, 5> callers{
        {{"root", nullptr}, {"nobody", &users}, {"watcher", &users}, {"operator", &users}, {"chief", &users}}};
    const auto& caller = callers.at(size % callers.size());
    bool only_reads = caller.user == "nobody" || caller.user == "watcher";
    for (const auto& request : fuzz::messages_of(fuzz::text_of(data, size))) {
        bool answered = false;
        methods.handle(request, caller, [&](std::string line) {
            if (!caller.is_root()) runtime::hide_from_users(line);
            fuzz::must(line.find('\n') == std::string::npos && nlohmann::ordered_json::accept(line));
            answered = true;
        });
        // A user's long question is answered from another thread.
        auto busy = boost::asio::make_work_guard(loop);
        for (loop.restart(); !answered;) loop.run_one();
        fuzz::must(!only_reads || !daemon.was_changed());
    }
    return 0;
}
