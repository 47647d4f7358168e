#include "base/named_paths.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <span>
#include <utility>

#include "base/command_line.hpp"
#include "base/shell_words.hpp"

namespace mainstay {

namespace {

// In `cd /home/app && HOME=/home/app setpriv ...` root uses neither the directory nor the variable.
bool only_changes_user(std::span<const std::string> words) {
    for (bool has_own_path = false; !words.empty(); words = words.subspan(1)) {
        const auto& word = words.front();
        has_own_path = has_own_path || word.starts_with("PATH=");
        if (word == "exec" || (word.find('=') < word.find_first_of("/- ") && !word.starts_with("LD_"))) continue;
        if (has_own_path && !word.starts_with('/')) return false;
        if (word != "env" && word != "/usr/bin/env" && word != "/bin/env") break;
    }
    return gives_up_root(words);
}

// Mainstay sets these variables, or its cmcluster.conf does. Those without a value here name no file of a user.
constexpr std::array<std::pair<const char*, const char*>, 17> own_variables{{{"SGCONF", "/etc/cmcluster"},
                                                                             {"SGRUN", "/var/lib/cmcluster"},
                                                                             {"SGLOG", "/var/log/mainstay"},
                                                                             {"SGROOT", "/usr"},
                                                                             {"SGSBIN", "/usr/sbin"},
                                                                             {"SGBIN", "/usr/sbin"},
                                                                             {"SGLBIN", "/usr/sbin"},
                                                                             {"SGLIB", "/usr/lib"},
                                                                             {"SGCONFFILE", ""},
                                                                             {"SGAUTOSTART", ""},
                                                                             {"SG_UTILS", ""},
                                                                             {"SG_SCRIPT_LOG_FILE", ""},
                                                                             {"SG_PACKAGE", ""},
                                                                             {"SG_PACKAGE_NAME", ""},
                                                                             {"SG_NODE", ""},
                                                                             {"SG_CLUSTER", ""},
                                                                             {"SG_LOG_LEVEL", ""}}};

bool may_name_a_program(const std::string& word) {
    constexpr std::size_t name_bytes_max = 255;
    return word.size() <= name_bytes_max && word.find_first_of("-~") != 0 &&
           word.find_first_of("/$*?[]{}") == std::string::npos &&
           std::any_of(word.begin(), word.end(), [](unsigned char c) { return std::isalpha(c) != 0; });
}

// The first directory of the whole system that a command names, alone or behind an option.
std::string system_directory_in(std::span<const std::string> words) {
    for (; !words.empty() && !gives_up_root(words); words = words.subspan(1)) {
        auto place = words[0].substr(words[0].starts_with('-') ? std::min(words[0].find('/'), words[0].size()) : 0);
        if (place != "/" && is_of_the_whole_system(place)) return place;
    }
    return {};
}

class path_collector {
public:
    void line(const std::string& text) {
        ++depth_;
        for (const auto& each : simple_commands_of(text)) {
            for (const auto& file : each.redirected) path(file);
            command(each.words);
        }
        --depth_;
    }
    std::set<std::string> found;
    std::set<std::string> names;

private:
    void command(std::span<const std::string> words) {
        constexpr std::string_view of_the_shell = " ! { } if then elif else fi while until do done ";
        while (!words.empty() && of_the_shell.contains(' ' + words.front() + ' ')) words = words.subspan(1);
        constexpr std::string_view open_no_file = " exit umask ulimit [ test /bin/test /usr/bin/test ";
        if (words.empty() || open_no_file.contains(' ' + words.front() + ' ')) return;
        if ((words.front() == "cd" || words.front() == "pushd") && words.size() >= 2 &&
            directories_.size() < depth_max) {
            auto base = is_absolute(words.back()) ? "" : (directories_.empty() ? "" : directories_.back()) + '/';
            return directories_.push_back(base + words.back());
        }
        has_read_variables_ = has_read_variables_ || words.front() == "." || words.front() == "source";
        // An empty place in a search path stands for the directory.
        auto is_search_path = [](const auto& each) { return each.starts_with("LD_") || each.starts_with("PATH="); };
        searches_ = searches_ || std::any_of(words.begin(), words.end(), is_search_path);
        bool is_for_user = only_changes_user(words);
        if (searches_ || !is_for_user)
            for (const auto& directory : directories_) add(directory);
        if (is_for_user) return;
        arguments(words);
        // Many programs have an option for their working directory, such as env -C. So the words are read both ways.
        if (auto place = system_directory_in(words); !place.empty() && !is_second_reading_) {
            auto former = std::exchange(directories_, {place});
            is_second_reading_ = true;
            arguments(words.subspan(1));
            is_second_reading_ = false;
            directories_ = std::move(former);
        }
    }

    void arguments(std::span<const std::string> words) {
        for (; !words.empty(); words = words.subspan(1)) {
            word(words.front());
            if (gives_up_root(words)) return;
        }
    }

    // A word may be a path, a list of paths, an option with its value, or a whole line for a shell.
    void word(const std::string& text) {
        if (depth_ < depth_max && text.find_first_of(" \t\n;&|<>()`'\"") != std::string::npos) {
            // The blank may belong to a path, as in --file=/opt/my app/settings.
            const auto slash = text.find('/');
            if (slash == 0 || (slash < text.find(' ') && (text[slash - 1] == '=' || text[slash - 1] == ':') &&
                               text[slash + 1] != '/'))
                add(text.substr(slash));
            return line(text);
        }
        if (text.starts_with("CDPATH=") && !text.ends_with('=')) add("$CDPATH");  // it hides where each cd leads
        // A colon or a comma may also belong to the name of a directory.
        auto whole = text.starts_with('/') ? text : text.substr(text.find('=') + 1);
        if (whole.starts_with('/') && whole.find_first_of("$*?[{") == std::string::npos && !whole.contains(":/"))
            add(std::move(whole));
        for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
            end = std::min(text.find_first_of("=:,", at), text.size());
            auto piece = text.substr(at, end - at);
            auto slash = piece.find('/');
            note_name(text, piece);
            bool may_be_path = piece.starts_with('~') || (has_read_variables_ && piece.starts_with('$'));
            // Nobody looks through a directory of the whole system, so there each word counts as a name in it.
            may_be_path =
                may_be_path || (piece.find_first_of("-@+![{$") != 0 &&
                                std::any_of(directories_.begin(), directories_.end(), is_of_the_whole_system));
            if (slash == std::string::npos && !may_be_path) continue;
            if (at > 0 && text.compare(at - 1, 3, "://") == 0 && !piece.starts_with("///")) {
                end = std::min(text.find(',', at), text.size());  // up to there it is on another machine
                continue;
            }
            // -I/opt/lib, @/opt/arguments
            piece.find_first_of("-@+![{") == 0 ? path_behind_option(piece, slash) : path(piece);
        }
    }

    // In -wIopt/app nobody knows where the options end and a relative path begins.
    void path_behind_option(const std::string& piece, std::size_t slash) {
        constexpr std::size_t options_max = 6;
        path(piece.substr(slash));
        if (piece.starts_with("--")) return;
        for (std::size_t begin = piece.starts_with('-') ? 2 : 1; begin < std::min(slash, options_max); ++begin)
            path(piece.substr(begin));
    }

    void note_name(const std::string& text, const std::string& piece) {
        if (text.starts_with("PATH=") && piece.starts_with('/') && piece.size() < path_bytes_max &&
            search_path_.size() < 2 * depth_max)
            search_path_.insert(piece + '/');
        if (!may_name_a_program(piece)) return;
        names.insert(piece);
        if (piece == text)
            for (const auto& directory : search_path_) names.insert(directory + piece);
    }

    static bool is_absolute(const std::string& text) { return text.find_first_of("/~$") == 0; }

    void path(const std::string& text) {
        if (is_absolute(text)) return add(text);
        if (directories_.empty()) add('/' + text);
        for (const auto& directory : directories_) add(std::string(directory).append("/").append(text));
    }

    void add(std::string text) {
        if (text.starts_with('$'))
            text = with_variables(std::move(text), shell_variables(own_variables.begin(), own_variables.end()));
        if (text.starts_with("~root/") || text.starts_with("~/")) text.replace(0, text.find('/'), "/root");
        while (text.ends_with('/')) text.pop_back();
        bool is_home = text.starts_with('~') && std::isalpha(static_cast<unsigned char>(text[1])) != 0 &&
                       text.substr(0, text.find('/')) != "~root";
        bool is_unknown = text.starts_with('$') && std::isdigit(static_cast<unsigned char>(text[1])) == 0;
        // These mean something else to each process.
        bool is_own =
            text.starts_with("/dev/std") || text.starts_with("/dev/fd/") || text.starts_with("/proc/self/fd/");
        is_own = is_own && !text.contains("/../");
        if ((text.starts_with('/') || is_home || is_unknown) && !is_own && text.size() < path_bytes_max)
            found.insert(std::move(text));
    }

    static constexpr std::size_t depth_max = 8;
    static constexpr std::size_t path_bytes_max = 1024;
    std::vector<std::string> directories_;  // a command may run in any of them, because a `cd` can fail
    std::set<std::string> search_path_;     // of a PATH= in the line
    std::size_t depth_ = 0;
    bool searches_ = false;
    bool is_second_reading_ = false;
    bool has_read_variables_ = false;  // from a file, so any variable may hold a path
};

}  // namespace

bool is_of_the_whole_system(const std::string& directory) {
    constexpr std::string_view known = " / /dev/ /etc/ /proc/ /run/ /sys/ /usr/ /var/ /var/lib/ /var/log/ /var/run/ ";
    std::string plain = "/";
    for (std::size_t at = 0, end = 0; at < directory.size(); at = end + 1) {
        end = std::min(directory.find('/', at), directory.size());
        const auto name = directory.substr(at, end - at);
        if (name == ".." && plain.size() > 1) plain.erase(plain.rfind('/', plain.size() - 2) + 1);
        if (!name.empty() && name != "." && name != "..") plain += name + '/';
    }
    return directory.starts_with('/') && known.contains(' ' + plain + ' ');
}

std::set<std::string> names_used_by(const std::string& line) {
    path_collector all;
    all.line(line);
    return std::move(all.names);
}

std::set<std::string> paths_named_by(const std::string& line) {
    path_collector all;
    all.line(line);
    return std::move(all.found);
}

}  // namespace mainstay
