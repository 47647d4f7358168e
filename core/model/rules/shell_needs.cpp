#include "model/rules/shell_needs.hpp"

#include <algorithm>
#include <cctype>

#include "base/command_line.hpp"
#include "base/shell_words.hpp"
#include "model/rules/findings.hpp"

namespace mainstay {

namespace {

bool means_itself(const std::string& word) {
    return !word.empty() && std::all_of(word.begin(), word.end(), [](unsigned char c) {
        return std::isalnum(c) != 0 || std::string_view("/._+-@").contains(static_cast<char>(c));
    });
}

bool is_built_into_the_shell(const std::string& name) {
    constexpr std::string_view all =
        " . alias break builtin cd command continue echo eval exec exit export false getopts hash jobs kill let printf "
        "pwd read readonly return set shift source test time times trap true type ulimit umask unset wait ";
    return all.contains(' ' + name + ' ');
}

}  // namespace

std::vector<std::string> needs_of_shell(std::string line) {
    std::vector<std::string> needs;
    if (const auto end = line.find("&&"); line.starts_with("cd /") && end != std::string::npos) {
        needs.push_back(line.substr(3, line.find_last_not_of(' ', end - 1) - 2));
        if (!means_itself(needs.back())) return {};
        line.erase(0, end + 2);
    }
    const auto commands = simple_commands_of(line);
    if (commands.size() != 1) return {};
    for (const auto& file : commands.front().redirected)
        if (file.starts_with('/') && !file.starts_with("/dev/")) needs.push_back(file.substr(0, file.rfind('/')));
    // Another shell would also find its script in the working directory, so that name is left out.
    const auto files = files_run_by(line, {"/any/"});
    if (is_plain_command(line) && !line.contains("PATH="))
        for (const auto& name : files.names)
            if (!is_built_into_the_shell(name) && files.script != "/any/" + name) needs.push_back(name);
    std::erase_if(needs, [](const auto& word) { return !means_itself(word); });
    return needs;
}

void judge_shell_need(const named_program& item, const program_looks& looks, problems& found) {
    using namespace findings;
    std::vector<std::string> lacking;
    for (const auto& node : item.nodes)
        if (const auto* seen = seen_on(looks, node, item); seen != nullptr && seen->what == program_seen::kind::no_file)
            lacking.push_back(node);
    if (lacking.empty()) return;
    const auto need = item.path.substr(shell_prefix.size());
    report(found, item, item.required || (item.alone && lacking.size() == item.nodes.size()),
           need.starts_with('/') ? "the command needs the directory " + need + ", which is missing on " +
                                       listed(lacking) + "; correct the line, or make it there"
                                 : need + " is not in the PATH of services on " + listed(lacking) +
                                       "; correct the name, install it there, or write its whole path");
}

}  // namespace mainstay
