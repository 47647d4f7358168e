#include "base/script_text.hpp"

#include <algorithm>

namespace mainstay {
namespace {

constexpr std::string_view script_blanks = " \t";

std::string_view take_line(std::string_view& text) {
    auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    line.remove_prefix(std::min(line.find_first_not_of(script_blanks), line.size()));
    return line;
}

template <class Test>
bool has_line(std::string_view text, Test holds) {
    while (!text.empty())
        if (holds(take_line(text))) return true;
    return false;
}

// These tests must not take an awk program in quotes for the script itself.
bool is_only_korn(std::string_view line) {
    return line.starts_with("integer ") || line.starts_with("set -A ") || line.starts_with("whence ") ||
           line.starts_with("print -n ") || line.starts_with("print -u") ||
           (line.starts_with("print \"") && line.contains("$("));
}

bool is_korn_or_bash(std::string_view line) {
    auto index = line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
    return (line.starts_with("function ") && !line.contains('(')) || line.starts_with("typeset ") ||
           line.starts_with("if [[ ") ||
           (index != 0 && index != std::string_view::npos && line.substr(index).starts_with("[0]="));
}

bool is_control_script(std::string_view script) {
    return has_line(script, [](auto line) { return line.starts_with("function customer_defined_run_cmds"); });
}

// Empty if the script has no #! line.
std::string_view interpreter_of(std::string_view script) {
    if (!script.starts_with("#!")) return {};
    script.remove_prefix(2);
    auto line = take_line(script);
    return line.substr(0, line.find_first_of(script_blanks));
}

// The line gives that array an element that is not empty.
bool fills(std::string_view line, std::string_view array) {
    auto value = line.find("]=");
    if (!line.starts_with(array) || !line.substr(array.size()).starts_with('[') || value == std::string_view::npos)
        return false;
    line.remove_prefix(value + 2);
    return !line.empty() && !line.starts_with("\"\"") && !script_blanks.contains(line.front());
}

std::string_view against_line(std::string_view line) {
    if (fills(line, "VXVM_DG") || fills(line, "CVM_DG"))
        return "Veritas disk groups are not supported; move the data to a volume group of LVM";
    if (fills(line, "DTC_NAME")) return "there are no DTC terminal servers on Linux";
    if (line.starts_with("VGCHANGE=") && line.contains("-a s"))
        return "a volume group can't be active on several nodes at once here";
    return {};
}

}  // namespace

script_shell shell_for(std::string_view script) {
    if (script.substr(0, 256).contains('\0')) return script_shell::as_named;  // a program
    auto named = interpreter_of(script);
    if (named == "/usr/bin/ksh" || named == "/bin/ksh")
        return is_control_script(script) ? script_shell::hpux : script_shell::as_named;
    if (named == "/sbin/sh") return script_shell::hpux;
    if (!named.empty() && named != "/bin/sh" && named != "/usr/bin/sh") return script_shell::as_named;
    if (has_line(script, is_only_korn)) return script_shell::hpux;
    if (!has_line(script, is_korn_or_bash)) return script_shell::as_named;
    return named == "/bin/sh" ? script_shell::bash : script_shell::hpux;
}

std::string shell_options_of(std::string_view script) {
    auto line = script.starts_with("#!") ? take_line(script) : std::string_view();
    auto dash = std::min(line.find(" -"), line.find("\t-"));
    if (dash == std::string_view::npos) return {};
    line.remove_prefix(dash + 2);
    line = line.substr(0, line.find_first_not_of("abcdefghijklmnopqrstuvwxyz"));
    return line.empty() ? std::string() : '-' + std::string(line);
}

std::optional<foreign_line> first_foreign_line(std::string_view script) {
    if (!is_control_script(script)) return std::nullopt;
    for (std::uint32_t number = 1; !script.empty(); ++number)
        if (auto why = against_line(take_line(script)); !why.empty()) return foreign_line{number, std::string(why)};
    return std::nullopt;
}

}  // namespace mainstay
