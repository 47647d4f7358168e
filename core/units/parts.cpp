#include "units/parts.hpp"

#include <algorithm>
#include <set>

namespace mainstay::units {

namespace {

// A service that only requires the unit may be an optional helper, such as an exporter. It belongs to the family, so
// that it runs only once. But it is no part, whose end could fail the package.
enum class helpers : bool { without, with };

word_list tied_to(const relations_source& related, const std::string& unit, helpers which) {
    word_list all{unit};
    std::set<std::string> started;
    std::set<std::string> stopped;
    for (std::size_t i = 0; i < all.size(); ++i) {
        for (auto& name : related(all[i], {"ConsistsOf", "BoundBy", "PropagatesStopTo"}))
            stopped.insert(std::move(name));
        for (auto& name : which == helpers::with ? related(all[i], {"RequiredBy"}) : word_list())
            if (name.ends_with(".service")) stopped.insert(std::move(name));
        for (auto& name : related(all[i], {"Wants", "Requires", "BindsTo", "Upholds"})) started.insert(std::move(name));
        std::erase_if(stopped, [&](const auto& name) {
            if (started.contains(name) && !has_word(all, name)) all.push_back(name);
            return started.contains(name);
        });
    }
    all.erase(all.begin());
    return all;
}

}  // namespace

word_list parts_among(const relations_source& related, const std::string& unit) {
    return tied_to(related, unit, helpers::without);
}

word_list family_among(const relations_source& related, const std::string& unit) {
    auto all = tied_to(related, unit, helpers::with);
    all.insert(all.begin(), unit);
    for (std::size_t i = 0; i < all.size(); ++i)
        for (const auto& other : all[i].ends_with(".service") ? word_list() : related(all[i], {"Triggers"})) {
            if (has_word(all, other)) continue;
            all.push_back(other);
            // A socket may have thousands of connections, and each is an instance.
            if (all[i].ends_with(".socket") && other.contains('@')) continue;
            for (auto& part : tied_to(related, other, helpers::with))
                if (!has_word(all, part)) all.push_back(std::move(part));
        }
    return all;
}

std::set<std::string> others_of_family(timely_systemd& systemd, const std::string& unit) {
    const auto all =
        family_among(relations_in([&systemd](const auto& name) { return systemd.settings_of(name); }), unit);
    return {all.begin() + 1, all.end()};
}

relations_source relations_in(settings_source settings_of) {
    return [source = std::move(settings_of)](const auto& unit, auto lists) { return source(unit).all_of(lists); };
}

bool is_part_of(const settings& unit, const word_list& family) {
    auto wholes = unit.all_of({"PartOf", "BindsTo", "StopPropagatedFrom"});
    return std::find_first_of(wholes.begin(), wholes.end(), family.begin(), family.end()) != wholes.end();
}

}  // namespace mainstay::units
