#include "model/toolkit.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "base/limits.hpp"
#include "model/parts.hpp"
#include "model/syntax/keyword.hpp"
#include "model/syntax/lexer.hpp"
#include "model/syntax/print.hpp"
#include "model/syntax/reword.hpp"
#include "model/value.hpp"

namespace mainstay {
namespace {

constexpr std::string_view name_letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

// XFS of tkit/nfs/nfs/XFS, SAP_SYSTEM of sgesap/sap_global/sap_system
std::string variable_of(std::string_view keyword) {
    std::string name(keyword.substr(keyword.rfind('/') + 1));
    for (char& c : name)
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    return name;
}

// One attribute may name another: MONITOR_PROCESSES ora_pmon_${SID_NAME}.
std::string expanded(const package_config& package, const std::string& value) {
    std::string out;
    for (std::size_t at = 0; at < value.size();) {
        auto end = value.compare(at, 2, "${") == 0 ? value.find('}', at) : std::string::npos;
        auto named = std::find_if(package.attributes.begin(), package.attributes.end(), [&](const auto& item) {
            return end != std::string::npos && variable_of(item.first) == value.substr(at + 2, end - at - 2);
        });
        bool is_known = named != package.attributes.end() && out.size() < limits::line_bytes;
        out += is_known ? named->second : value.substr(at, 1);
        at = is_known ? end + 1 : at + 1;
    }
    return out;
}

// Scripts count in seconds, with 0 for no limit, and know a subnet by its address.
std::string value_for_scripts(const package_config& package, const statement& line) {
    auto value = whole_value(line.rest);
    if (!toolkit_of(line.keyword).empty()) return expanded(package, value);
    if (line.keyword.ends_with("_subnet")) return value.substr(0, value.find('/'));
    if (!line.keyword.ends_with("_timeout")) return value;
    auto time = parse_duration(value, bare_number::seconds).value_or(duration{0});
    return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count());
}

bool may_be_assigned(std::string_view name) {
    // From OPTIND on they are numbers. A shell computes their value, and runs the commands in it.
    constexpr std::array of_the_shell{"PATH",      "IFS",       "ENV",    "CDPATH",  "FPATH",   "PS4",
                                      "SHELLOPTS", "OPTIND",    "RANDOM", "SRANDOM", "SECONDS", "HISTCMD",
                                      "LINENO",    "MAILCHECK", "TMOUT",  "SHLVL",   "JOBMAX",  "PPID"};
    if (auto open = name.find('['); open != std::string_view::npos) {
        if (!name.ends_with(']') || !parse_count(name.substr(open + 1, name.size() - open - 2))) return false;
        name = name.substr(0, open);
    }
    bool is_name =
        !name.empty() && name.front() > '9' && name.find_first_not_of(name_letters) == std::string_view::npos;
    return is_name && !name.starts_with("LD_") && !name.starts_with("BASH") &&
           !std::ranges::contains(of_the_shell, name);
}

std::string quoted_for_shell(std::string_view value) {
    if (value.find_first_not_of(std::string(name_letters) + "/.,:+@%-") == std::string_view::npos)
        return std::string(value);
    std::string out = "'";
    for (char c : value) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return out + '\'';
}

}  // namespace

std::string toolkit_of(std::string_view name) {
    for (const char* family : {"tkit", "ecmt", "nfs", "sgesap"})
        if (name.contains('/') && same_word(name.substr(0, name.find('/')), family)) return family;
    return {};
}

bool is_script_of(const std::string& toolkit, std::string_view path) { return path.contains('/' + toolkit + '/'); }

std::string attributes_of(const package_config& package) {
    auto is_wanted = [](const parsing::keyword& row) {
        return row.of != parsing::section::resource && !row.name.starts_with("pev_");
    };
    problems ignored;
    std::map<std::string, std::size_t> seen;  // by variable
    std::string out;
    for (const auto& line : split_statements({}, print_package(package, is_wanted), ignored)) {
        auto name = variable_of(line.written);
        // The guard sets this variable, and knows whether the path is safe for root.
        if (name == "SCRIPT_LOG_FILE") continue;
        auto index = seen[name]++;
        // A line of a service or a file system has the index of its section, even if an earlier one lacks that line.
        const auto* row = parsing::find_keyword(parsing::package_keywords(), line.keyword);
        if (row != nullptr && !row->repeats && !row->opens && row->of != parsing::section::package)
            index = seen[variable_of(parsing::opener_of(row->of))] - 1;
        if (index > 0) name += '[' + std::to_string(index) + ']';
        name.append("=").append(value_for_scripts(package, line)) += '\n';
        out.append("SG_").append(name).append(toolkit_of(line.keyword).empty() ? "" : name);
    }
    return out;
}

std::vector<std::pair<std::string, std::string>> attribute_environment(const package_config& package) {
    std::vector<std::pair<std::string, std::string>> list;
    if (external_scripts_of(package).empty()) return list;
    list.emplace_back(attributes_variable, attributes_of(package));
    for (const auto& [keyword, value] : package.attributes) {
        auto name = "SG_" + variable_of(keyword);
        if (std::none_of(list.begin(), list.end(), [&name](const auto& item) { return item.first == name; }))
            list.emplace_back(std::move(name), expanded(package, value));
    }
    return list;
}

std::string as_assignments(std::string_view lines) {
    std::string out;
    for (auto line : whole_lines(lines)) {
        if (line.ends_with('\n')) line.remove_suffix(1);
        auto equals = line.find('=');
        if (equals == std::string_view::npos || !may_be_assigned(line.substr(0, equals))) continue;
        out.append(line.substr(0, equals + 1)).append(quoted_for_shell(line.substr(equals + 1))) += '\n';
    }
    return out;
}

}  // namespace mainstay
