// Lines on the administration socket. A real node that leads a cluster of one carries them out. Every answer is one
// line of JSON. Nothing is run on this machine: no plugin is installed, and no program is looked at.
#include <nlohmann/json.hpp>

#include "formed_node.hpp"
#include "input.hpp"
#include "runtime/admin/methods.hpp"

namespace {

using namespace mainstay;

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
    [[nodiscard]] std::string files_trouble() const override { return {}; }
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
    void change_key(const std::vector<std::string>&, runtime::key_change::done_handler done) override {
        done(fail("no key"));
    }
    void ask_report(node::report_message, runtime::node_reports::handler done) override { done(fail("no logs")); }
    bool work_beside(std::function<void()> work, std::function<void()> then) override {
        work();
        then();
        return true;
    }
    void ask(node::admin_body body, const std::string& actor, duration patience, progress_handler,
             done_handler done) override {
        last_ = {++calls_, node::admin_result::unconfirmed, "still at work"};
        step(node::admin_call{calls_, actor, patience, std::move(body)});
        done(node::admin_done(last_));
    }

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

    node::node core_ = fuzz::formed_node(1);
    node::moment at_ = fuzz::first_moment;
    node::admin_done last_;
    std::uint64_t calls_ = 0;
    std::uint64_t writes_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const lone_leader fresh;
    auto daemon = fresh;
    runtime::admin_methods methods(daemon);
    for (const auto& request : fuzz::messages_of(fuzz::text_of(data, size))) {
        bool answered = false;
        methods.handle(request, {"root", nullptr}, [&answered](const std::string& line) {
            fuzz::must(line.find('\n') == std::string::npos && nlohmann::ordered_json::accept(line));
            answered = true;
        });
        fuzz::must(answered);
    }
    return 0;
}
