#include "units/parts.hpp"

#include <algorithm>
#include <set>

namespace mainstay::units {

word_list parts_among(const relations_source& related, const std::string& unit) {
    word_list all{unit};
    std::set<std::string> started;
    std::set<std::string> stopped;
    for (std::size_t i = 0; i < all.size(); ++i) {
        for (auto& name : related(all[i], {"ConsistsOf", "BoundBy", "PropagatesStopTo"}))
            stopped.insert(std::move(name));
        for (auto& name : related(all[i], {"Wants", "Requires", "BindsTo", "Upholds"})) started.insert(std::move(name));
        std::erase_if(stopped, [&](const auto& name) {
            if (started.contains(name) && !has_word(all, name)) all.push_back(name);
            return started.contains(name);
        });
    }
    all.erase(all.begin());
    return all;
}

word_list family_among(const relations_source& related, const std::string& unit) {
    auto all = parts_among(related, unit);
    all.insert(all.begin(), unit);
    for (const auto& name : word_list(all))
        for (auto& other : name.ends_with(".service") ? word_list() : related(name, {"Triggers"}))
            if (!has_word(all, other)) all.push_back(std::move(other));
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
