// A change of a running package has the same result, at whatever moment the daemon dies.
#include "node/packages/record.hpp"
#include "runner_lab.hpp"

using namespace mainstay;
using namespace mainstay::node;

namespace {

// The names say how the programs behave: see changing_machine::begin() and end().
package_config made_of(words scripts, const words& commands) {
    package_config config;
    config.name = "web";
    config.external_scripts = std::move(scripts);
    for (const auto& command : commands) {
        auto& service = config.services.emplace_back();
        service.name = "s" + std::to_string(config.services.size());
        service.command = command;
        service.restart_max = 0;
    }
    return config;
}

// The guard, the disk and the programs around one runner. Time passes in seconds, and a write takes one.
class changing_machine {
public:
    explicit changing_machine(const package_config& config) : item_(config, generation{3}, "n1", {}) {
        out_.start_life({1, life_});
        item_.start(out_);
        for (int i = 0; i < 20; ++i) pass_a_second();
        REQUIRE(item_.phase() == runner_phase::running);
    }

    void change(const package_config& config) { item_.take_config(config, {}, out_); }

    void replace_daemon() {
        item_ = runner(item_.config(), generation{3}, "n1", {});
        out_ = {};
        out_.start_life({1, ++life_});
        item_.recall(read_stored_form(disk_).value().packages.at("web").parts);
        std::vector<living_process> living;
        for (const auto& [request, each] : processes_) living.push_back({request, "web", each.label});
        item_.adopt(living, runner_phase::running, out_);
        item_.caught_up(now_, out_);
    }

    void pass_a_second() {
        local_record record;
        record.packages["web"].parts = item_.recorded();
        disk_ = stored_form(record);
        if (item_.take_record_wish()) item_.record_stored(out_);
        now_ += 1'000 * ms;
        for (const auto& [request, each] : std::map(processes_))
            if (each.ends <= now_) end(request, each);
        item_.tick(now_, out_);
        for (auto all = out_.take(); !all.empty(); all = out_.take())
            for (const auto& each : all) {
                if (const auto* run = std::get_if<run_process>(&each)) begin(*run);
                if (const auto* clear = std::get_if<clear_package>(&each)) item_.cleared({clear->request}, out_);
                if (const auto* kill = std::get_if<kill_process>(&each); kill && processes_.contains(kill->request)) {
                    processes_.at(kill->request).ends = now_;
                    processes_.at(kill->request).code = -15;
                }
            }
    }

    [[nodiscard]] bool has_failed() const { return item_.has_failed(); }
    [[nodiscard]] words serving() const { return has_failed() ? words{"failover"} : words(up_.begin(), up_.end()); }

private:
    struct process {
        std::string label;
        std::string program;
        time_point ends = never;
        std::int32_t code = 0;
    };

    void begin(const run_process& run) {
        const bool is_service = run.label.starts_with("service:");
        const auto& line = is_service ? run.argv.back() : run.argv.front();
        process made{run.label, line.substr(line.rfind('/'))};
        const bool stops = run.label.ends_with(" stop");
        if (made.program.starts_with(stops ? "/sticky" : "/bad")) made.code = 1;
        if (!is_service || made.code != 0) made.ends = now_ + (made.program.ends_with("slow") ? 12'000 : 3'000) * ms;
        if (is_service && made.code == 0) REQUIRE(up_.insert(made.program).second);
        if (stops) up_.erase(made.program);
        processes_[run.request] = made;
    }

    void end(request_id request, const process& which) {
        if (which.label.starts_with("service:")) up_.erase(which.program);
        if (which.code == 0 && !which.label.ends_with(" stop")) up_.insert(which.program);
        processes_.erase(request);
        item_.process_ended({request, which.code, false, ""}, now_, out_);
    }

    runner item_;
    effects out_;
    std::uint32_t life_ = 1;
    time_point now_{1'000'000 * ms};
    bytes disk_;
    std::map<request_id, process> processes_;
    std::set<std::string> up_;
};

// The last configuration comes at any moment of the change before it, and the daemon dies at any moment or never.
void check_at_all_moments(const std::vector<package_config>& configs, const words& expected) {
    constexpr int seconds = 120;
    for (int last_change = 0; last_change < 12; ++last_change)
        for (int death = -1; death < 45; ++death) {
            changing_machine machine(configs.front());
            machine.change(configs.at(1));
            for (int second = 0; second < seconds && !machine.has_failed(); ++second) {
                if (second == last_change) machine.change(configs.back());
                if (second == death) machine.replace_daemon();
                machine.pass_a_second();
            }
            CAPTURE(last_change, death);
            REQUIRE(machine.serving() == expected);
        }
}

}  // namespace

TEST_CASE("interrupted: a script that is taken out and put back is started") {
    const std::string script = GENERATE("/good", "/sticky");
    check_at_all_moments({made_of({script}, {"/x"}), made_of({}, {"/x"}), made_of({script}, {"/x"})}, {script, "/x"});
}

TEST_CASE("interrupted: a change of scripts and services that is taken back leaves what was there") {
    const auto before = made_of({"/a", "/b"}, {"/x"});
    check_at_all_moments({before, made_of({"/c"}, {"/y", "/z"}), before}, {"/a", "/b", "/x"});
}

TEST_CASE("interrupted: slow scripts that fail do not keep a service waiting for ever") {
    check_at_all_moments({made_of({}, {"/x"}), made_of({"/bad1slow", "/bad2slow"}, {"/y"})}, {"/y"});
}

TEST_CASE("interrupted: the package fails with a service that replaces another one") {
    check_at_all_moments({made_of({}, {"/x"}), made_of({"/a"}, {"/bad"})}, {"failover"});
}

TEST_CASE("interrupted: the package does not fail with a service that is only added") {
    check_at_all_moments({made_of({"/a"}, {"/x"}), made_of({"/b"}, {"/x", "/bad"})}, {"/b", "/x"});
}
