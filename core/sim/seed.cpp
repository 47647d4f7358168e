#include "sim/seed.hpp"

#include <algorithm>
#include <array>

#include "cluster/configuration.hpp"
#include "model/syntax/print.hpp"
#include "policy/decide.hpp"
#include "policy/explain.hpp"
#include "sim/certifier.hpp"
#include "sim/configuration.hpp"
#include "sim/drill.hpp"
#include "sim/faults.hpp"
#include "sim/versions.hpp"

namespace mainstay::sim {

namespace {

constexpr std::uint64_t seeds_of_mutations = 150;

std::vector<std::string> draw_names(dice& random, std::size_t wanted) {
    static const std::vector<std::size_t> sizes{1, 2, 2, 2, 3, 3, 3, 4, 4, 4, 5, 5, 6, 7, 8, 9};
    auto size = random.pick(sizes);
    std::vector<std::string> names;
    for (std::size_t i = 1; i <= (wanted > 0 ? wanted : size); ++i) names.push_back("n" + std::to_string(i));
    return names;
}

// Each kind is enabled per run with its own chance, so that runs differ in character. All of it is drawn whatever is
// left out, so that leaving out one kind changes nothing about the others.
weather draw_weather(dice& random, const std::set<std::string>& calm) {
    weather now;
    auto maybe = [&](const char* kind, double& what, double chance, double strength) {
        bool on = random.chance(chance);
        what = on && !calm.contains(kind) ? strength : 0.0;
    };
    maybe("loss", now.loss, 0.4, random.chance(0.2) ? 0.2 : 0.05);
    maybe("duplicate", now.duplicate, 0.4, 0.05);
    maybe("delay", now.delay_spike, 0.4, 0.03);
    now.spike_max = random.chance(0.3) ? duration{4'000'000} : duration{400'000};
    maybe("fence_late", now.fence_late, 0.3, 0.4);
    maybe("crash_in_sync", now.crash_in_sync, 0.4, 0.002);
    maybe("sync_slow", now.sync_slow, 0.3, 0.03);
    now.sync_slow_max = duration{1'500'000};
    maybe("script_fail", now.script_fail, 0.3, 0.05);
    maybe("script_hang", now.script_hang, 0.2, 0.05);
    maybe("resource_fail", now.resource_fail, 0.3, 0.03);
    maybe("resource_hang", now.resource_hang, 0.2, 0.02);
    maybe("service_death", now.service_death, 0.5, 0.5);
    maybe("fence_fail", now.fence_fail, 0.3, 0.3);
    maybe("fence_unknown", now.fence_unknown, 0.3, 0.3);
    maybe("fence_slow", now.fence_slow, 0.3, 0.3);
    return now;
}

class driver {
public:
    driver(const run_plan& plan, const std::function<void(const std::string&)>& trace)
        : plan_(plan), random_(plan.seed ^ 0x5eedULL) {
        auto names = draw_names(random_, plan.nodes);
        if (plan_.is_drill() && names.size() > 5)
            names.resize(2 + names.size() % 2);  // they cost more, and show no more
        dice conditions(plan.seed * 5'915'587'277ULL + 1);
        dice sites(plan.seed * 4'021'927'611ULL + 5);
        drawn_ = draw_configuration(random_, names, beside() ? &conditions : nullptr, sited() ? &sites : nullptr,
                                    plan_.is_drill() ? 7 : 4);
        if (repairs_servers()) let_repair(drawn_.text);
        if (asks_services() && !plan_.is_drill()) let_ask(drawn_.text);
        if (plan_.is_drill()) drawn_.text = drill::configuration_from(drawn_.text);
        world_ = std::make_unique<world>(plan.seed, names, drawn_.text);
        world_->trace = trace;
        if (trace) trace(drawn_.text);
        world_->number_admins = true;
        world_->batches_datagrams = plan.seed > seeds_of_mutations && plan.seed % 11 == 7;
        world_->probes_devices = asks_devices() || plan_.is_drill();
        world_->save_every = random_.chance(0.2) && !plan_.is_drill() ? 97 : 0;
        if (mixed() && !plan_.is_drill())
            versions_.emplace(*world_, dice(plan.seed * 9'876'543'211ULL + 3), left_out(run_plan::older));
        result_.seed = plan.seed;
        result_.nodes = names.size();
        result_.packages = drawn_.packages;
    }

    seed_result run() {
        if (plan_.is_drill()) {
            if (form()) run_drill();
        } else if (form()) {
            world_->conditions() = draw_weather(random_, plan_.calm);
            // From dice of its own: the others stay what they were.
            dice leaving(plan_.seed * 2'860'486'313ULL + 9);
            if (leaving.chance(0.2) && !plan_.calm.contains("script_leaves")) world_->conditions().script_leaves = 0.3;
            if (dying_servers()) draw_servers();
            if (restarts_switch() && !plan_.calm.contains("slow_stop")) world_->conditions().slow_stop = 0.6;
            // The daemon lives on for a moment while its guard kills all that runs. Not for long: what nothing proves,
            // `fencing none` assumes.
            dice resets(plan_.seed * 2'147'483'647ULL + 13);
            if (resets.chance(0.3)) world_->resets_take(resets.between(duration{2'000}, duration{50'000}));
            storm();
            if (world_->violation().empty()) heal();
            // No device lies in a seed.
            if (world_->violation().empty() && world_->happened().contains("mark_proof_broken"))
                world_->violated("a true proof was called broken");
        }
        result_.violation = world_->violation();
        result_.simulated_seconds = static_cast<double>(world_->now().count()) / 1e6;
        result_.steps = world_->steps();
        result_.happened = world_->happened();
        return result_;
    }

private:
    bool form() {
        auto parsed = cluster::parse_canonical(drawn_.text);
        if (!parsed) {
            world_->violated("the generated configuration: " + parsed.error().message);
            return false;
        }
        for (const auto& name : world_->names()) world_->power_on(name);
        world_->run_until(duration{4'000'000});
        auto asked = print_configuration(*parsed);
        std::vector<std::uint64_t> calls{world_->admin(world_->names().front(), node::form_cluster{asked})};
        // An administrator who types on several machines at once.
        if (world_->names().size() > 1 && dice(plan_.seed * 7'368'787ULL + 1).chance(0.2)) {
            calls.push_back(world_->admin(world_->names().back(), node::form_cluster{asked}));
            world_->count("mark_formed_twice");
        }
        world_->run_until(duration{8'000'000});
        for (auto id : calls) {
            auto answer = world_->answer(id);
            if (answer && answer->result == node::admin_result::done) continue;
            world_->violated("the cluster did not form: " + (answer ? answer->text : "no answer"));
            return false;
        }
        monitors();
        return true;
    }

    void run_drill() {
        drill exercise(*world_);
        exercise.come_to_rest();
        while (result_.faults < (plan_.is_first_week() ? drill::steps / 2 : drill::steps) &&
               world_->violation().empty()) {
            if (plan_.without.contains(++result_.faults)) continue;
            if (world_->trace) world_->trace("-- step " + std::to_string(result_.faults));
            const dice own(plan_.seed * 1'000'003ULL + result_.faults);
            if (plan_.is_first_week() && result_.faults % 4 != 0)
                exercise.first_week(own);
            else if (has_firewalls() && result_.faults % 2 == 0)
                exercise.close_firewall(own);
            else
                exercise.step(own);
        }
    }

    void storm() {
        constexpr std::uint64_t faults_min = 5;
        auto begin = world_->now();
        auto end = begin + plan_.storm;
        bool hectic = random_.chance(0.3);
        bool arbitrated = drawn_.text.contains("arbitrator_name");
        faults_ = std::make_unique<fault_source>(*world_, drawn_.packages, arbitrated);
        faults_->may_add(drawn_.text + drawn_.spare);
        if (versions_) versions_->schedule(plan_.storm);
        while (world_->violation().empty()) {
            auto next = world_->now() +
                        random_.between(duration{500'000} / (hectic ? 5 : 1), duration{8'000'000} / (hectic ? 4 : 1));
            if (next > end && (result_.faults >= faults_min || plan_.storm < run_plan{}.storm)) break;
            world_->run_until(next);
            if (!world_->violation().empty()) break;
            ++result_.faults;
            if (plan_.without.contains(result_.faults)) continue;
            result_.last_fault = world_->now() - begin;
            if (world_->trace) world_->trace("-- fault " + std::to_string(result_.faults));
            faults_->strike(dice(plan_.seed * 1'000'003ULL + result_.faults));
            strike_extras();
        }
        world_->run_until(std::max(end, world_->now()));
    }

    void strike_extras() {
        if (beside()) also(&fault_source::strike_beside, run_plan::beside, 0.35, 7'368'787ULL);
        if (apart()) also(&fault_source::strike_apart, run_plan::apart, 0.3, 2'750'159ULL);
        if (pinned()) also(&fault_source::place_by_hand, run_plan::placing, 0.4, 3'367'900'313ULL);
        if (stored()) also(&fault_source::change_storage, run_plan::storing, 0.4, 4'093'082'899ULL);
        if (stopping()) also(&fault_source::stop_services, run_plan::stopping, 0.4, 5'463'458'053ULL);
        if (linking()) also(&fault_source::change_links, run_plan::linking, 0.4, 6'700'417ULL);
        if (forgetting()) also(&fault_source::lose_end, run_plan::forgetting, 0.4, 5'463'458'053ULL);
        if (noisy()) also(&fault_source::post_much, run_plan::noise, 0.3, 6'700'417'841ULL);
        if (members_change()) also(&fault_source::change_members, run_plan::members, 0.4, 7'368'787'001ULL);
        if (guests()) also(&fault_source::pause_guest, run_plan::guests, 0.4, 8'191'003'919ULL);
        if (blinks()) also(&fault_source::blink, run_plan::blinking, 0.5, 9'576'890'767ULL);
        if (hurries()) also(&fault_source::flurry, run_plan::flurries, 0.35, 3'267'000'013ULL);
        if (grows()) also(&fault_source::change_size, run_plan::sizes, 0.4, 2'971'215'073ULL);
        if (holds_back()) also(&fault_source::hold_back, run_plan::holding, 0.3, 1'779'033'703ULL);
        if (has_firewalls()) also(&fault_source::close_firewall, run_plan::firewalls, 0.4, 3'144'134'277ULL);
        if (changes_tie_break()) also(&fault_source::change_tie_break, run_plan::tie_breaks, 0.5, 1'013'904'243ULL);
        if (restarts_switch()) also(&fault_source::restart_switch, run_plan::switch_restarts, 0.3, 2'654'435'761ULL);
        if (cores_stall()) also(&fault_source::stall_core, run_plan::stalls, 0.5, 2'246'822'519ULL);
    }

    // Each kind has dice of its own, so that a new kind changes nothing about the others.
    void also(void (fault_source::*fault)(dice), std::uint64_t first_number, double chance, std::uint64_t factor) {
        auto number = first_number + result_.faults;
        dice own(plan_.seed * factor + number);
        if (!own.chance(chance) || plan_.without.contains(number)) return;
        if (world_->trace) world_->trace("-- fault " + std::to_string(number));
        (*faults_.*fault)(own);
    }

    [[nodiscard]] bool blinks() const { return plan_.seed % 8 == 2; }
    [[nodiscard]] bool hurries() const { return plan_.seed > seeds_of_mutations && plan_.seed % 5 == 2; }
    // A large configuration makes a run slow, so few seeds have one. It leaves no room for a node that comes back.
    [[nodiscard]] bool grows() const {
        return plan_.seed > seeds_of_mutations && plan_.seed % 97 == 2 && !members_change();
    }
    [[nodiscard]] bool holds_back() const { return plan_.seed > seeds_of_mutations && plan_.seed % 29 < 2; }
    [[nodiscard]] bool has_firewalls() const {
        constexpr std::array<std::uint64_t, 4> some{1, 5, 21, 28};
        return plan_.seed > seeds_of_mutations && std::count(some.begin(), some.end(), plan_.seed % 31) > 0;
    }

    [[nodiscard]] bool changes_tie_break() const {
        constexpr std::array<std::uint64_t, 6> some{7, 12, 15, 19, 24, 32};
        return plan_.seed > seeds_of_mutations && std::count(some.begin(), some.end(), plan_.seed % 37) > 0;
    }

    // These seeds have slow stops too, so that a halt at the end of a lease has to be hurried.
    [[nodiscard]] bool restarts_switch() const {
        constexpr std::array<std::uint64_t, 7> some{3, 15, 17, 18, 21, 27, 32};
        return plan_.seed > seeds_of_mutations && std::count(some.begin(), some.end(), plan_.seed % 41) > 0;
    }

    [[nodiscard]] bool cores_stall() const {
        constexpr std::array<std::uint64_t, 8> some{2, 9, 13, 19, 21, 23, 26, 32};
        return plan_.seed > seeds_of_mutations && std::count(some.begin(), some.end(), plan_.seed % 43) > 0;
    }

    // In a quarter of the seeds, none of those with faults beside others.
    [[nodiscard]] bool mixed() const { return plan_.seed % 4 == 1; }

    // In six of 32. The wait in a tie follows the answers, so both halves fence more often.
    [[nodiscard]] bool asks_devices() const {
        constexpr std::array<std::uint64_t, 6> some{7, 9, 12, 14, 16, 20};
        return std::count(some.begin(), some.end(), plan_.seed % 32) > 0;
    }

    // In one of eight, none of those above or with anything beside.
    [[nodiscard]] bool dying_servers() const { return plan_.seed % 8 == 3; }

    // In half of them a server that has died is started again in place first.
    [[nodiscard]] bool repairs_servers() const {
        constexpr std::array<std::uint64_t, 4> some{11, 35, 51, 59};
        return std::count(some.begin(), some.end(), plan_.seed % 64) > 0;
    }

    // In four of 19, but not in the kept seeds, in those of the mutations, or with older versions.
    [[nodiscard]] bool asks_services() const {
        constexpr std::array<std::uint64_t, 4> some{10, 12, 15, 16};
        return plan_.seed > seeds_of_mutations && !mixed() && std::count(some.begin(), some.end(), plan_.seed % 19) > 0;
    }

    static void let_ask(std::string& text) {
        const std::string command = " service_cmd /p/serve\n";
        for (auto at = text.find(command); at != std::string::npos; at = text.find(command, at + 1))
            text.insert(at + command.size(),
                        " service_ready_cmd /p/ready\n service_check_cmd /p/check\n"
                        " service_check_interval 2\n service_check_timeout 1\n service_check_tries 2\n");
    }

    static void let_repair(std::string& text) {
        const std::string resource = "resource_name r\n";
        const std::string more = "resource_restart 2\n";
        for (auto at = text.find(resource); at != std::string::npos; at = text.find(resource, at + more.size() + 1))
            text.insert(at, more);
    }

    void draw_servers() {
        dice own(plan_.seed * 1'500'450'271ULL + 11);
        auto& now = world_->conditions();
        auto maybe = [&](const char* kind, double& what, double strength) {
            if (own.chance(0.6) && !plan_.calm.contains(kind)) what = strength;
        };
        maybe("server_death", now.server_death, 0.4);
        maybe("server_breaks", now.server_breaks, 0.2);
        maybe("server_stays", now.server_stays, 0.2);
    }

    // Of a kind that is numbered from there.
    [[nodiscard]] std::set<std::uint64_t> left_out(std::uint64_t from) const {
        std::set<std::uint64_t> numbers;
        for (auto number : plan_.without)
            if (number > from && number < from + 1'000) numbers.insert(number - from);
        return numbers;
    }

    // In half of the seeds; the others are what they were before there was this.
    [[nodiscard]] bool beside() const { return plan_.seed % 2 == 0; }

    // In some of the seeds nodes are at sites, and in some of those with several versions packages are pinned as well;
    // all others, the kept ones among them, are what they were before there was this.
    [[nodiscard]] bool sited() const { return plan_.seed % 16 == 7 || plan_.seed % 16 == 10 || plan_.seed % 16 == 12; }
    [[nodiscard]] bool pinned() const { return sited() || plan_.seed % 32 == 29; }

    // In some of the seeds, with and without several versions, volume groups and file systems come and go; the others,
    // all of the kept ones, are what they were before there was this.
    [[nodiscard]] bool stored() const {
        auto kind = plan_.seed % 32;
        return kind == 9 || kind == 12 || kind == 14 || kind == 20 || kind == 24;
    }

    // In some of the seeds, none of them kept, disks lose the end of what they had called written.
    [[nodiscard]] bool forgetting() const {
        auto kind = plan_.seed % 32;
        return kind == 3 || kind == 16 || kind == 20 || kind == 23;
    }

    // In some others plugins post events without end.
    [[nodiscard]] bool noisy() const {
        auto kind = plan_.seed % 32;
        return kind == 5 || kind == 7 || kind == 12 || kind == 24 || kind == 29;
    }

    // What the monitors of all nodes find when nothing is wrong, where the cluster does not know it yet.
    void monitors() {
        const auto* leader = world_->leader();
        if (!beside() || leader == nullptr) return;
        std::vector<cluster::resource_set> wrong;
        const auto& state = leader->state();
        for (const auto& [name, good] : {std::pair{random_configuration::simple_resource, "up"},
                                         std::pair{random_configuration::valued_resource, "20"}}) {
            if (state.find_resource(name) == nullptr) continue;
            for (const auto& node : world_->names())
                if (state.resource_text(name, state.find_node(node)) != good) wrong.push_back({name, node, good});
        }
        // What is asked for may end the daemon that was looked at.
        for (const auto& item : wrong) world_->admin(item.node, cluster::command_body{item});
    }

    // Work that was forgotten about comes to its end.
    void end_maintenance() {
        const auto* leader = world_->leader();
        if (leader == nullptr) return;
        auto teller = leader->name();
        std::vector<std::string> maintained;
        for (const auto& [name, item] : leader->state().packages)
            if (item.maintained) maintained.push_back(name);
        for (const auto& name : maintained)
            world_->admin(teller, cluster::command_body{cluster::package_maintenance{name, "", false, "", {}}});
    }

    [[nodiscard]] bool apart() const { return plan_.seed % 4 == 3 || plan_.seed % 8 == 4; }

    // Nobody detaches for ever.
    void attach() {
        const auto* leader = world_->leader();
        if (leader == nullptr) return;
        const auto& all = leader->state().detached;
        if (std::any_of(all.begin(), all.end(), [](const auto& item) { return item.second.attach_asked_by.empty(); }))
            world_->admin(std::string(leader->name()), cluster::command_body{cluster::node_attach{}});
    }

    [[nodiscard]] bool stopping() const {
        auto kind = plan_.seed % 32;
        return kind == 3 || kind == 14 || kind == 16 || kind == 23;
    }

    [[nodiscard]] bool linking() const {
        auto kind = plan_.seed % 32;
        return kind == 7 || kind == 12 || kind == 16 || kind == 24;
    }

    // Who was away while the links changed finds the others by a cluster.conf that somebody has copied there.
    void copy_file() {
        const auto* leader = world_->leader();
        // Without one, whoever knows the most has the newest file.
        for (const auto& name : world_->names()) {
            const auto* daemon = world_->daemon(name);
            bool knows = world_->leader() == nullptr && daemon != nullptr && daemon->state().formed();
            if (knows && (leader == nullptr || leader->log().commit() < daemon->log().commit())) leader = daemon;
        }
        if (!linking() || leader == nullptr) return;
        const auto& state = leader->state();
        for (const auto& name : world_->names()) {
            const auto* daemon = world_->daemon(name);
            world_->file(name, state.configuration_text);
            // A learner that is cut off goes on naming the leader that it heard last.
            bool behind = daemon != nullptr && daemon->log().commit().value + 5 < leader->log().commit().value;
            bool alone = daemon != nullptr && (behind || !daemon->settled() || !daemon->log().leader());
            if (alone && daemon != leader) world_->crash_daemon(name);
        }
    }

    [[nodiscard]] bool members_change() const {
        auto kind = plan_.seed % 32;
        return plan_.membership || kind == 1 || kind == 9 || kind == 14 || kind == 16;
    }

    // Only where a device proves that a machine is off: no lease ends in time on a clock that stands still.
    [[nodiscard]] bool guests() const {
        auto kind = plan_.seed % 32;
        bool some = kind == 5 || kind == 13 || kind == 21 || kind == 28 || kind == 30;
        return some && !drawn_.text.contains("fencing none") && !drawn_.text.contains("watchdog_device");
    }

    // Invariant 6: when faults stop, everything that may run and can run does run.
    void heal() {
        world_->conditions() = sim::weather{};
        for (const auto& a : world_->names())
            for (const auto& b : world_->names()) world_->cut(a, b, false);
        if (versions_) versions_->finish();
        world_->arbitrator_out_of_reach("");
        for (const auto* name : {"a1", "a2"}) world_->arbitrator_up(name, true);
        for (const auto& name : world_->names()) {
            world_->links(name, true);
            if (beside()) world_->subnet(name, random_configuration::subnet, true);
        }
        // Repairs that were on their way, and whatever nobody was going to repair.
        world_->run_until(world_->now() + duration{16'000'000});
        for (const auto& name : world_->names())
            if (!world_->powered(name)) world_->power_on(name);
        for (const auto& name : world_->names()) world_->start_daemon(name);
        auto settle = world_->now() + duration{20'000'000};
        world_->run_until(settle);
        if (!world_->violation().empty()) return;
        certifier administrator(*world_);
        for (int i = 0; i < 60 && world_->violation().empty(); ++i) {
            world_->run_until(world_->now() + duration{1'000'000});
            administrator.look();
            // `fence_action off` leaves a node to its administrator.
            for (const auto& name : world_->names())
                if (!world_->powered(name) && !administrator.keeps_off(name) && !to_power_on(name))
                    world_->power_on(name);
            for (const auto& name : world_->names()) world_->start_daemon(name);
            // A node that is not answered says so after three member_timeouts of its daemon.
            if (i % 30 == 5) copy_file();
            if (members_change() && i % 5 == 3) faults_->member_returns(true);
            monitors();
            end_maintenance();
            attach();
            if (unfinished().empty()) return answers();
        }
        for (const auto& name : world_->names()) world_->tell_election(name);
        world_->violated("invariant 6: after everything healed: " + unfinished());
    }

    // The leader switches it on again (`fence_action cycle`); nobody has to.
    bool to_power_on(const std::string& name) {
        const auto* leader = world_->leader();
        if (leader == nullptr) return false;
        const auto& state = leader->state();
        return state.to_power_on.contains(state.find_node(name));
    }

    void answers() {
        auto id =
            world_->admin(world_->names().back(), cluster::command_body{cluster::package_switching{"p1", "", true}});
        world_->run_until(world_->now() + duration{10'000'000});
        if (!world_->answer(id)) world_->violated("invariant 6: an administrator gets no answer");
    }

    // SG 7.2: of what was started partly nothing else runs, and it never outlives maintenance. Empty = all is well.
    std::string more_than_asked(const cluster::state& state, const std::string& name,
                                const cluster::package_state& item) {
        const auto* partly = state.runs_partly(name);
        if (partly == nullptr || item.phase != cluster::package_phase::running) return {};
        if (!item.maintained) return name + " runs partly and is not in maintenance";
        auto config = *state.find_package(name);
        for (auto step : steps_left_out(config, partly->steps)) {
            if (step == part_kind::address) config.addresses.clear();
            if (step == part_kind::volume_group) config.volume_groups.clear();
            if (step == part_kind::file_system) config.filesystems.clear();
            if (step == part_kind::service)
                std::erase_if(config.services, [](const auto& each) { return !each.by_script(); });
        }
        auto wrong = world_->astray(name, config);
        world_->count("mark_partly_at_the_end");
        return !wrong.contains(" still has ") ? std::string() : name + " runs partly and" + wrong;
    }

    // What does not run although it may and can; empty = all is well.
    std::string unfinished() {
        const auto* leader = world_->leader();
        if (leader == nullptr) return "no leader";
        if (leader->log().commit().value < world_->committed()) return "the leader has not committed what others had";
        const auto& state = leader->state();
        if (versions_ && state.feature_level < mixed_versions::newer) return "the feature level has not risen";
        for (const auto& name : world_->names()) {
            const auto* daemon = world_->daemon(name);
            if (daemon == nullptr) return name + " does not run";
            if (daemon->state().applied != state.applied) return name + " lags behind";
        }
        if (!world_->names_its_arbitrator(*leader)) return "the voter set does not name a configured arbitrator";
        if (!state.detached.empty()) return state.node_name(state.detached.begin()->first) + " is detached";
        for (const auto& [name, item] : state.packages) {
            if (auto wrong = more_than_asked(state, name, item); !wrong.empty()) return wrong;
            if (item.maintained) continue;  // what has ended in it is the administrator's, whom it is refused to end it
            auto active = world_->active_on(name);
            bool wanted = item.switching || item.wish.to_run();
            bool may = !state.halted && wanted && policy::choose(state, name).node;
            if (item.phase == cluster::package_phase::running) {
                if (active.size() != 1) return name + " should run and does not";
                const auto* config = state.find_package(name);
                if (auto wrong = world_->astray(name, *config); !wrong.empty()) return name + wrong;
                if (auto wrong = world_->dead_servers(name, *config); !wrong.empty())
                    return (name + " runs and").append(wrong);
            } else if (item.phase == cluster::package_phase::down) {
                if (may) return name + " is down although it may and can run: " + policy::explain(state, name).headline;
                if (!active.empty()) return name + " is down and yet active on " + active.front();
            } else if (item.phase != cluster::package_phase::halt_failed) {
                return name + " is still " + to_string(item.phase);
            }
        }
        return {};
    }

    run_plan plan_;
    dice random_;
    random_configuration drawn_;
    std::unique_ptr<world> world_;
    std::unique_ptr<fault_source> faults_;
    std::optional<mixed_versions> versions_;
    seed_result result_;
};

// 1,2,3,7 as 1-3,7.
std::string ranges(const std::set<std::uint64_t>& numbers) {
    std::string text;
    for (auto next = numbers.begin(); next != numbers.end();) {
        auto first = *next;
        auto last = first;
        while (++next != numbers.end() && *next == last + 1) ++last;
        text += (text.empty() ? "" : ",") + std::to_string(first) + (last > first ? "-" + std::to_string(last) : "");
    }
    return text;
}

}  // namespace

bool run_plan::is_first_week() const { return first_week || (seed > seeds_of_mutations && seed % 47 == 2); }

bool run_plan::is_drill() const { return drills || is_first_week() || (seed > seeds_of_mutations && seed % 19 == 5); }

std::string run_plan::options() const {
    auto text = std::to_string(seed);
    if (nodes > 0) text += " --nodes " + std::to_string(nodes);
    if (!without.empty()) text += " --without " + ranges(without);
    std::string kinds;
    for (const auto& kind : calm) kinds += (kinds.empty() ? "" : ",") + kind;
    if (!kinds.empty()) text += " --calm " + kinds;
    if (storm != run_plan{}.storm) text += " --storm " + std::to_string(storm.count() / 1000) + "ms";
    if (drills || first_week) text += first_week ? " --first-week" : " --drills";
    if (membership) text += " --members";
    return text;
}

seed_result run(const run_plan& plan, const std::function<void(const std::string&)>& trace) {
    return driver(plan, trace).run();
}

const std::set<std::string>& weather_kinds() {
    static const std::set<std::string> kinds{"loss",          "duplicate",     "delay",         "fence_late",
                                             "crash_in_sync", "sync_slow",     "script_fail",   "script_hang",
                                             "resource_fail", "resource_hang", "service_death", "fence_fail",
                                             "fence_unknown", "fence_slow",    "script_leaves", "server_death",
                                             "server_breaks", "server_stays",  "slow_stop"};
    return kinds;
}

const std::set<std::string>& expected_counts() {
    static const std::set<std::string> names{"fault_power_cut",
                                             "fault_daemon_crash",
                                             "fault_pause",
                                             "fault_partition",
                                             "fault_one_way",
                                             "fault_firewall",
                                             "fault_pair_cut",
                                             "fault_service_kill",
                                             "fault_leader_power_cut",
                                             "fault_battery",
                                             "fault_all_dark",
                                             "fault_admin",
                                             "fault_loss",
                                             "fault_duplicate",
                                             "fault_delay",
                                             "fault_cut_datagram",
                                             "fault_slow_sync",
                                             "fault_unsynced_lost",
                                             "fault_torn",
                                             "fault_sync_failed",
                                             "fault_script_fail",
                                             "fault_script_hang",
                                             "fault_resource_fail",
                                             "fault_resource_hang",
                                             "fault_service_death",
                                             "fault_fence_fail",
                                             "fault_fence_unknown",
                                             "fault_fence_slow",
                                             "mark_elected",
                                             "mark_node_lost",
                                             "mark_node_back",
                                             "mark_node_joined",
                                             "mark_fence_requested",
                                             "mark_node_fenced",
                                             "mark_fence_failed",
                                             "mark_package_running",
                                             "mark_package_halted",
                                             "mark_package_failed",
                                             "mark_service_restarted",
                                             "mark_script_service",
                                             "mark_script_call",
                                             "mark_lease_lost",
                                             "mark_self_reset",
                                             "mark_guard_reset",
                                             "mark_power_drain",
                                             "mark_power_restored",
                                             "mark_probed",
                                             "mark_notified",
                                             "mark_package_move_asked",
                                             "mark_node_halted",
                                             "mark_cluster_halted",
                                             "mark_admin_done",
                                             "mark_admin_refused",
                                             "mark_admin_failed",
                                             "mark_admin_no_leader",
                                             "mark_saved_and_loaded",
                                             "fault_store_lost",
                                             "mark_tie_broken",
                                             "mark_voters_changed",
                                             "mark_snapshot_compared",
                                             "mark_learner_taken_in",
                                             "mark_tie_granted",
                                             "mark_tie_refused",
                                             "fault_tie_break_changed",
                                             "fault_arbitrator_down",
                                             "fault_arbitrator_out_of_reach",
                                             "fault_arbitrator_lost_store",
                                             "fault_fence_late",
                                             "fault_crash_in_sync",
                                             "fault_leave",
                                             "fault_rack_dark",
                                             "fault_flapping",
                                             "fault_swizzle",
                                             "fault_disk_fails",
                                             "fault_wall_jump",
                                             "fault_detach",
                                             "mark_detached",
                                             "mark_left_detached",
                                             "mark_node_attached",
                                             "fault_links_down",
                                             "fault_subnet_down",
                                             "fault_resource_down",
                                             "fault_service_answer",
                                             "fault_maintenance",
                                             "fault_partial_start",
                                             "fault_restarts_reset",
                                             "mark_started_partly",
                                             "mark_restarts_reset",
                                             "fault_reconfigure",
                                             "mark_subnet_down",
                                             "mark_subnet_up",
                                             "mark_resource_set",
                                             "mark_configuration_applied",
                                             "fault_parts_changed",
                                             "fault_storage_changed",
                                             "fault_services_stopped",
                                             "mark_node_left",
                                             "fault_links_changed",
                                             "mark_links_overlap",
                                             "fault_guest_paused",
                                             "fault_blink",
                                             "fault_timeout_changed",
                                             "fault_member_taken_out",
                                             "mark_member_comes_back",
                                             "mark_links_reached",
                                             "mark_links_taken_back",
                                             "mark_storage_added",
                                             "mark_package_changed",
                                             "fault_end_lost",
                                             "mark_store_distrusted",
                                             "fault_noise",
                                             "fault_size_changed",
                                             "fault_held_back",
                                             "mark_too_many_events",
                                             "mark_looked_at",
                                             "mark_maintenance_on",
                                             "mark_maintenance_off",
                                             "fault_placed_by_hand",
                                             "mark_package_pinned",
                                             "mark_package_unpinned",
                                             "mark_started_across_sites",
                                             "mark_kept_at_site",
                                             "mark_condition_lost",
                                             "fault_script_leaves",
                                             "mark_processes_left",
                                             "fault_server_death",
                                             "fault_server_broken",
                                             "fault_server_stays",
                                             "fault_slow_stop",
                                             "fault_switch_restart",
                                             "fault_core_stalls",
                                             "mark_cut_off",
                                             "fault_upgrade",
                                             "fault_downgrade",
                                             "mark_feature_level",
                                             "mark_too_old",
                                             "mark_plan_tried",
                                             "mark_promise_tried",
                                             "mark_renumbered",
                                             "mark_absent_node_named",
                                             "mark_guest_woken",
                                             "mark_tie_left_alone"};
    return names;
}

}  // namespace mainstay::sim
