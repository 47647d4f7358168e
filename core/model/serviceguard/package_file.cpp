// The lines of a Serviceguard package file that need more than a row: variables in paths, EMS, and what only
// HP-UX has.
#include <cctype>

#include "model/serviceguard/chapter.hpp"
#include "model/value.hpp"

namespace mainstay::serviceguard {
namespace {

bool is_name_letter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

void replace_word(std::string& text, const std::string& word, std::string_view by) {
    for (auto at = text.find(word); at != std::string::npos; at = text.find(word, at)) {
        auto end = at + word.size();
        bool longer = is_name_letter(word.back()) && end < text.size() && is_name_letter(text[end]);  // $SGCONFFILE
        if (!longer) text.replace(at, word.size(), by);
        at += longer ? word.size() : by.size();
    }
}

// A command line keeps $SG_PACKAGE, because its shell knows that.
std::string with_directories(std::string text, const std::string& package, bool is_command) {
    for (const std::string name : {"SGCONF", "SGRUN", "SG_PACKAGE"})
        if (!is_command || name != "SG_PACKAGE") replace_word(text, "${" + name + '}', '$' + name + '\1');
    replace_word(text, "$SGRUN\1/log", "/var/log/mainstay");
    replace_word(text, "$SGRUN/log", "/var/log/mainstay");
    replace_word(text, "$SGRUN", run_directory);
    replace_word(text, "$SGCONF", conf_directory);
    if (!is_command) replace_word(text, "$SG_PACKAGE", package);
    if (!is_command) replace_word(text, "<package_name>", package);
    std::erase(text, '\1');  // it has marked where a name in braces ends; no line has a control character
    return text;
}

void resolve_variables(chapter_lines lines) {
    auto package = value_of(lines.front());
    for (auto& line : lines) {
        if (line.to.size() != 1 || line.to.front().rest.find_first_of("$<") == std::string::npos) continue;
        auto& read = line.to.front();
        bool is_command = read.keyword.starts_with("service_") && read.keyword.ends_with("_cmd");
        bool is_path =
            read.keyword.ends_with("_script") || read.keyword == "script_log_file" || read.keyword.contains('/');
        if (!is_command && !is_path && !read.keyword.starts_with("pev_")) continue;
        auto resolved = with_directories(read.rest, package, !is_path);
        if (resolved == read.rest) continue;
        read.rest = std::move(resolved);
        if (line.what == fate::kept) line.why = "the variables in it are replaced";
        line.what = fate::translated;
        if (read.keyword == "script_log_file" && whole_value(read.rest) == "/var/log/mainstay/" + package + ".log")
            pass_over(line, "it names the default, which is " + whole_value(read.rest) + " here");
    }
}

// Old files name the argument that the script gets anyway.
void drop_script_argument(translated_line& line, std::string_view argument) {
    auto words = split_words(line.from.rest);
    if (words && words->size() == 2 && words->back() == argument)
        read_as(line, line.from.keyword, quoted_word(words->front()), "the script is always called with this word");
}

void refuse_ems_resource(translated_line& head, chapter_lines following) {
    auto path = value_of(head);
    auto name = generic_name_of(path);
    std::vector<std::string> advice{"generic_resource_name " + name,
                                    "  generic_resource_evaluation_type before_package_start"};
    for (auto& line : following) {
        const auto& keyword = line.from.keyword;
        if (keyword != "resource_polling_interval" && keyword != "resource_start" && keyword != "resource_up_value")
            break;
        pass_over(line, "it belongs to the EMS resource " + path);
        line.what = fate::refused;
        auto value = value_of(line);
        if (keyword == "resource_start" && same_word(value, "deferred"))
            advice[1] = "  generic_resource_evaluation_type during_package_start";
        bool is_number = value.find_first_not_of("=!<> \t0123456789") == std::string::npos;
        if (keyword == "resource_up_value" && is_number && advice.size() == 2)
            advice.push_back("  generic_resource_up_criteria " + std::string(value.starts_with('=') ? "=" : "") +
                             value);
    }
    if (path.starts_with("/net/"))
        return refuse(head, "there is no EMS on Linux. The cluster itself watches interfaces; name their subnet",
                      {"monitored_subnet SUBNET"});
    refuse(head,
           "there is no EMS on Linux. If a command can tell whether " + path +
               " is well, make it the service_check_cmd of a service. Or let a monitor call `cmsetresource -r " + name +
               (advice.size() == 2 ? " -s up|down" : " -v NUMBER") + "`, and write these lines instead",
           advice);
}

// The service would end at each start, and with service_fail_fast_enabled it would take its node along.
void refuse_volume_monitor(translated_line& line) {
    auto program = value_of(line);
    program.erase(std::min(program.size(), program.find_first_of(" \t")));
    program.erase(0, program.rfind('/') + 1);
    if (program != "cmresserviced" && program != "cmvolmond") return;
    refuse(
        line, "Serviceguard's volume monitor " + program + " is not there. Let a check read the volume instead",
        {"service_cmd /bin/sleep infinity", "service_check_cmd /bin/dd if=VOLUME of=/dev/null count=1 iflag=direct"});
}

void judge_file_system_line(translated_line& line) {
    const auto& keyword = line.from.keyword;
    auto value = value_of(line);
    if ((keyword == "fs_server" || keyword == "fs_type") && line.from.rest == "\"\"") pass_over(line, "it is empty");
    if (keyword == "fs_type" && value == "hfs")
        refuse(line, "Linux can't mount the hfs of HP-UX; name the type that the volume has now", {"fs_type ext4"});
    if (keyword != "fs_mount_opt") return;
    auto options = line.from.rest;
    for (const std::string before : {" ", ",", "-o"})
        replace_word(options, before + "llock", before + "local_lock=all");
    if (options != line.from.rest) read_as(line, keyword, options, "llock of HP-UX is local_lock=all on Linux");
}

}  // namespace

std::string generic_name_of(std::string_view ems_resource) {
    constexpr std::size_t name_max = 39;
    std::string name;
    for (char c : ems_resource) name += is_name_letter(c) ? c : '_';
    name.erase(0, name.size() - std::min(name.size(), name_max));
    name.erase(0, name.find_first_not_of('_'));
    return name.erase(name.find_last_not_of('_') + 1);
}

void translate_package(chapter_lines lines) {
    for (std::size_t i = 0; i < lines.size(); ++i) {
        auto& line = lines[i];
        const auto& keyword = line.from.keyword;
        if (keyword == "run_script") drop_script_argument(line, "start");
        if (keyword == "halt_script") drop_script_argument(line, "stop");
        if (keyword == "resource_name" && value_of(line).starts_with('/'))
            refuse_ems_resource(line, lines.subspan(i + 1));
        if (keyword == "service_cmd") refuse_volume_monitor(line);
        if (keyword.starts_with("fs_")) judge_file_system_line(line);
    }
    translate_modules(lines);
    resolve_variables(lines);
}

}  // namespace mainstay::serviceguard
