#include "base/command_line.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "base/shell_words.hpp"

namespace mainstay {

namespace {

using rest_of_command = std::span<const std::string>;
constexpr auto nowhere = std::string::npos;

// `list` begins and ends with a blank.
bool is_among(std::string_view list, const std::string& word) { return list.find(' ' + word + ' ') != nowhere; }

// Also as --name=VALUE, or -xVALUE.
bool has_option(std::string_view list, const std::string& word) {
    return is_among(list, word.substr(0, word.find('='))) || is_among(list, word.substr(0, 2));
}

// Also the last of several letters: -vk 5.
bool takes_next_word(std::string_view list, const std::string& word) {
    auto is_flag = [list](char c) {
        return std::isalpha(static_cast<unsigned char>(c)) != 0 && !is_among(list, {'-', c});
    };
    return is_among(list, word) || (word.size() > 2 && std::all_of(word.begin() + 1, word.end() - 1, is_flag) &&
                                    is_among(list, {'-', word.back()}));
}

// A program that runs the rest of its arguments as a command, with the same rights.
struct wrapper {
    std::string_view names;
    std::string_view options_with_value;
    std::size_t operands = 0;         // between the options and the command
    std::string_view changes_user{};  // options
    std::string_view changes_directory{};
};
constexpr std::array wrappers{
    wrapper{" ! { if then elif else while until do command nohup setsid busybox prlimit ", ""},
    wrapper{" unshare ", " -w --wd ", 0, "", " -w --wd "},
    wrapper{" eatmydata tini dumb-init catatonit linux chronic unbuffer authbind systemd-inhibit xvfb-run ", ""},
    wrapper{" choom cgexec aa-exec strace ltrace ", " -n --adjust -g -p -o -e -s "},
    wrapper{" daemonize ", " -c -e -E -o -p -l ", 0, " -u ", " -c "},
    wrapper{" nsenter ", " -t --target "},
    wrapper{" exec ", " -a "},
    wrapper{" env ", " -u --unset -C --chdir ", 0, "", " -C --chdir "},
    wrapper{" nice ionice ", " -n -c --adjustment --class --classdata "},
    wrapper{" stdbuf time ", " -i -o -e -f "},
    wrapper{" numactl ", " -N -C -m -i -p "},
    wrapper{" systemd-cat ", " -t -p "},
    wrapper{" setpriv ",
            " --ruid --euid --rgid --egid --regid --groups --inh-caps --ambient-caps --bounding-set --pdeathsig "
            "--securebits --selinux-label --apparmor-profile ",
            0, " --reuid "},
    wrapper{" sudo ", " -g -D --chdir ", 0, " -u -iu -Eu -Hu -nu --user ", " -D --chdir "},
    wrapper{" chrt taskset setarch ", "", 1},
    wrapper{" chroot ", "", 1, " --userspec "},
    wrapper{" systemd-run ", " -u -E --unit -p --property --working-directory ", 0, " --uid ", " --working-directory "},
    wrapper{" timeout ", " -s -k --signal --kill-after ", 1},
    wrapper{" flock ", " -w -E --timeout --wait ", 1},
};
constexpr std::string_view shells = " sh bash dash ash ksh zsh csh tcsh source ";
constexpr std::string_view interpreters = " python perl ruby node nodejs php java tclsh lua expect ";

// "/usr/bin/python3.11" is "python".
std::string plain_name(const std::string& word) {
    auto name = word == "." ? "source" : word.substr(word.rfind('/') + 1);
    return name.erase(name.find_last_not_of("0123456789.") + 1);
}

// env -S cuts its value into words, and goes on with them and its other arguments. Returns the part of that value that
// stands in the option's own word, or nothing for another option.
std::optional<std::string> split_string_of(const std::string& word) {
    if (word.starts_with("--s")) return word.find('=') == nowhere ? "" : word.substr(word.find('=') + 1);
    auto letter = word.starts_with('-') ? word.find_first_not_of("iv0", 1) : nowhere;
    if (letter == nowhere || word[letter] != 'S') return std::nullopt;
    return word.substr(letter + 1);
}

bool is_assignment(const std::string& word) { return word.find('=') < word.find('/'); }

class file_finder {
public:
    void line(const std::string& text) {
        if (++depth_ <= depth_max)
            for (const auto& each : simple_commands_of(text)) command(each.words);
        --depth_;
    }
    void begin_in(const std::string& directory) { change_directory(directory.substr(0, directory.size() - 1)); }
    bool first_changes_user(rest_of_command words) {
        depth_ = depth_max;  // a line inside of this command has commands of its own
        must_be_sure_ = true;
        command(words);
        return changes_user_ == words.data();
    }
    files_run found;

private:
    void command(rest_of_command words) {
        bool first = !std::exchange(begun_, true);
        words = unwrapped(words);
        if (words.empty()) return;
        auto name = plain_name(words.front());
        auto arguments = words.subspan(1);
        add_program(words.front(), first ? &found.program : nullptr);
        if (name == "start-stop-daemon") started_daemon(arguments);
        if ((name == "su" || name == "runuser") && !switched_to_root(arguments)) changes_user_ = words.data();
        auto operand = std::find_if(arguments.begin(), arguments.end(), [](auto& word) { return word[0] != '-'; });
        if ((name == "cd" || name == "pushd") && operand != arguments.end()) change_directory(*operand);
        if (name == "trap" && operand != arguments.end()) line(*operand);
        if (name == "eval") evaluated(arguments);
        if (is_among(shells, name) || is_among(interpreters, name))
            interpreted(arguments, is_among(shells, name), first ? &found.script : nullptr);
    }

    void evaluated(rest_of_command words, std::string text = {}) {
        for (const auto& word : words) text += word + ' ';
        line(text);
    }

    // A subshell or a failed command may leave the shell in a former directory. So those still count.
    void change_directory(const std::string& word) {
        constexpr std::size_t former_max = 8;
        if (directory_ != "/" && former_directories_.size() < former_max) former_directories_.push_back(directory_);
        directory_ = absolute(word) + '/';
        found.directories.push_back(directory_);
    }

    rest_of_command unwrapped(rest_of_command words) {
        wrapper open;
        const std::string* opener = nullptr;
        for (; !words.empty(); words = words.subspan(1)) {
            const auto& word = words.front();
            auto known = std::find_if(wrappers.begin(), wrappers.end(),
                                      [&word](const auto& item) { return is_among(item.names, plain_name(word)); });
            if (auto first = open.names == " env " ? split_string_of(word) : std::nullopt) {
                // env cuts only the argument of -S into words.
                auto rest = words.subspan(1);
                if (first->empty() && !rest.empty()) first = rest.front(), rest = rest.subspan(1);
                for (const auto& other : rest) *first += ' ' + as_shell_word(other);
                return line("env " + *first), rest_of_command();
            }
            if (word.starts_with('-') && words.size() > 1) {
                if (has_option(open.changes_user, word)) {
                    if (is_other_than_root(value_of(open.changes_user, words)))
                        return changes_user_ = opener, rest_of_command();
                    if (is_among(open.changes_user, word)) words = words.subspan(1);
                    continue;
                }
                if (open.names == " systemd-run " && sets_user_property(words)) return {};
                if (open.names == " flock " && is_among(" -c --command ", word))
                    return line(words[1]), rest_of_command();
                const bool has_value = takes_next_word(open.options_with_value, word);
                if (has_option(open.changes_directory, word))
                    change_directory(value_of(open.changes_directory, words));
                else if (has_value && takes_next_word(open.changes_directory, word))
                    change_directory(words[1]);
                if (has_value) words = words.subspan(1);
            } else if (open.operands > 0) {
                --open.operands;
            } else if (is_assignment(word)) {
                if (!must_be_sure_ && !is_for_another_user(words)) assignment(word);
            } else if (known != wrappers.end()) {
                open = *known;
                opener = &word;
                add_program(word);
            } else if (word != "export") {
                break;
            }
        }
        return words;
    }

    // The first word is one of `options`: "-C DIR", "-CDIR", "--chdir DIR" or "--chdir=DIR".
    static std::string value_of(std::string_view options, rest_of_command words) {
        const auto& word = words.front();
        if (is_among(options, word)) return words.size() > 1 ? words[1] : "";
        return word.substr(word.starts_with("--") ? word.find('=') + 1 : 2);
    }

    // Takes "app", "1001" or "app:staff". With a variable that is not set, `su $NAME` stays root.
    [[nodiscard]] bool is_other_than_root(const std::string& user) const {
        auto name = user.substr(0, user.find(':'));
        // setpriv cuts a number to 32 bits, and the kernel takes the highest one for "no change".
        if (std::strtoull(name.c_str(), nullptr, 10) >= 0xFFFFFFFFU) return false;
        return name != "root" && name.find_first_not_of("#+0") != nowhere &&
               !(must_be_sure_ && name.find_first_of("$/ ") != nowhere);
    }

    [[nodiscard]] bool sets_user_property(rest_of_command words) const {
        constexpr std::string_view options = " -p --property ";
        auto value = has_option(options, words.front()) ? value_of(options, words) : "";
        return (value.starts_with("User=") && is_other_than_root(value.substr(5))) ||
               is_among(" DynamicUser=yes DynamicUser=true DynamicUser=on DynamicUser=1 ", value);
    }

    void started_daemon(rest_of_command words) {
        // What follows belongs to the daemon.
        words = words.first(static_cast<std::size_t>(std::find(words.begin(), words.end(), "--") - words.begin()));
        constexpr std::string_view user = " -c --chuid ";
        for (auto rest = words; !rest.empty(); rest = rest.subspan(1)) {
            if (has_option(" -K --stop -T --status ", rest.front())) return;
            if (has_option(user, rest.front()) && is_other_than_root(value_of(user, rest))) return;
        }
        constexpr std::string_view directory = " -d --chdir ";
        constexpr std::string_view program = " -x --exec -a --startas ";
        for (auto rest = words; !rest.empty(); rest = rest.subspan(1))
            if (has_option(directory, rest.front())) change_directory(value_of(directory, rest));
        for (auto rest = words; !rest.empty(); rest = rest.subspan(1))
            if (has_option(program, rest.front())) add(value_of(program, rest));
    }

    // Without `--`, runuser takes the options of its program for its own: runuser -u app /opt/client -u root
    [[nodiscard]] bool names_root_later(rest_of_command words) const {
        constexpr std::string_view user = " -u --user ";
        for (bool has_user = false; !words.empty() && words.front() != "--"; words = words.subspan(1))
            if (has_option(user, words.front()) && std::exchange(has_user, true) &&
                !is_other_than_root(value_of(user, words)))
                return true;
        return false;
    }

    // A pattern may match a file with the name -uroot, and a command may print that word.
    static bool may_get_more_options(rest_of_command words) {
        return std::any_of(words.begin(), std::find(words.begin(), words.end(), "--"), [](const auto& word) {
            return (word.find_first_of("*?[") == 0 && !word.starts_with("[ ") && !word.starts_with("[[ ")) ||
                   word == "$";
        });
    }

    // su and runuser stay root if they name root, or nobody at all.
    bool switched_to_root(rest_of_command words) {
        constexpr std::string_view with_value =
            " -c --command --session-command -s --shell -g --group -G --supp-group -w --whitelist-environment ";
        if (must_be_sure_ && may_get_more_options(words)) return true;
        if (names_root_later(words)) {
            for (const auto& word : words)
                if (word.find('/') != nowhere) add(word);
            return true;
        }
        std::string text;
        std::string shell;
        bool has_user = false;
        for (; !words.empty(); words = words.subspan(1)) {
            const auto& word = words.front();
            if (!word.starts_with('-')) {
                if (has_user || word.starts_with('/')) break;
                if (is_other_than_root(word)) return false;
                has_user = true;
                continue;
            }
            if (has_option(" -u --user ", word) && !is_among(" -u --user ", word)) {
                if (is_other_than_root(value_of(" -u --user ", words))) return false;
                has_user = true;
            }
            if (has_option(" -s --shell ", word)) shell = value_of(" -s --shell ", words);
            if (word.starts_with("--command=") || word.starts_with("--session-command="))
                text = word.substr(word.find('=') + 1);
            if (!takes_next_word(with_value, word) || words.size() == 1) continue;
            if (word.ends_with('c') || word.ends_with("command")) text = words[1];
            words = words.subspan(1);
        }
        if (!shell.empty()) add(shell);
        line(text);
        if (++depth_ <= depth_max && text.empty()) command(words);
        --depth_;
        return true;
    }

    // In `PYTHONPATH=/home/app setpriv ...` no program of root's reads the variable.
    static bool is_for_another_user(rest_of_command words) {
        auto passes_on = [](const std::string& word) { return is_assignment(word) || word == "exec"; };
        const rest_of_command rest(std::find_if_not(words.begin(), words.end(), passes_on), words.end());
        return !words.front().starts_with("LD_") && gives_up_root(rest) &&
               (!words.front().starts_with("PATH=") || rest.front().starts_with('/'));
    }

    void assignment(const std::string& word) {
        constexpr std::string_view load_code =
            " PATH LD_PRELOAD LD_AUDIT LD_LIBRARY_PATH BASH_ENV PYTHONPATH PERL5LIB RUBYLIB NODE_PATH CLASSPATH ";
        if (is_among(load_code, word.substr(0, word.find('=')))) add_list(word.substr(word.find('=') + 1));
    }

    void interpreted(rest_of_command words, bool by_shell, std::string* script) {
        bool has_line = false;
        for (std::string_view before; !words.empty(); before = words.front(), words = words.subspan(1)) {
            const auto& word = words.front();
            if (!word.starts_with('-') && !word.starts_with('+')) {
                // Without a slash or a dot it may be the value of an option. Of a shell's options, only -o has one.
                bool follows_option =
                    before.find_first_of("-+") == 0 && (!by_shell || before.ends_with('o') || before.ends_with('O'));
                if (follows_option && word.find_first_of("/.") == nowhere && words.size() > 1) continue;
                if (has_line) return line(word);
                // bash and `.` also look for their script in PATH.
                if (by_shell && word.find('/') == nowhere) found.names.push_back(word);
                return word.find('/') != nowhere || directory_ != "/" ? add(word, script) : void();
            }
            if (words.size() == 1) return;
            has_line = has_line || (by_shell && !word.starts_with("--") && word.find('c') != nowhere);
            if (word.starts_with("-I/")) add_list(word.substr(2));
            if (!by_shell && (is_among(" -c -e -m ", word) || (word == "-E" && !words[1].starts_with('/')))) return;
            if (!is_among(" -I -cp -classpath --rcfile ", word) || !words[1].starts_with('/')) continue;
            add_list(words[1]);
            words = words.subspan(1);
        }
    }

    [[nodiscard]] std::string absolute(const std::string& word) const {
        return word.find_first_of("/$~") == 0 ? word : directory_ + word.substr(word.starts_with("./") ? 2 : 0);
    }

    void add_program(const std::string& word, std::string* own_place = nullptr) {
        word.find('/') == nowhere ? found.names.push_back(word) : add(word, own_place);
    }

    void add_list(const std::string& paths) {
        for (std::size_t at = 0; at < paths.size(); at = std::min(paths.find(':', at), paths.size()) + 1)
            add(paths.substr(at, paths.find(':', at) - at));
    }

    void add(const std::string& word, std::string* own_place = nullptr) {
        if (word.find_first_of("/$~") != 0)
            for (const auto& former : former_directories_)
                add_path(former + word.substr(word.starts_with("./") ? 2 : 0));
        add_path(absolute(word), own_place);
    }

    // Of a path with a variable or a pattern only the directory before that is known.
    void add_path(std::string path, std::string* own_place = nullptr) {
        bool is_device = path.starts_with("/dev/") && path.find("/shm/") == nowhere && path.find("/../") == nowhere;
        // A program is no device, unless it comes through a descriptor.
        if (own_place != nullptr && !path.starts_with("/dev/fd/") && path.rfind('/') != std::string_view("/dev").size())
            is_device = false;
        if (!path.starts_with('/') || is_device) return;
        auto unknown = path.find_first_of("$*?[%");
        if (unknown == nowhere && own_place != nullptr) return void(*own_place = path);
        // A % is a placeholder only for some plugins. Elsewhere it is part of the name.
        if (unknown != nowhere && path.find_first_of("$*?[") == nowhere) found.more.push_back(path);
        if (unknown != nowhere) path.erase(path.rfind('/', unknown));
        if (!path.empty()) found.more.push_back(std::move(path));
    }

    static constexpr int depth_max = 8;
    std::string directory_ = "/";
    std::vector<std::string> former_directories_;
    const std::string* changes_user_ = nullptr;  // only first_changes_user() may read it
    bool must_be_sure_ = false;
    bool begun_ = false;
    int depth_ = 0;
};

// These take commands or a working directory from their arguments, each in a language of its own.
constexpr std::string_view take_code =
    " eval trap cd awk gawk mawk sed find xargs parallel make watch script sg capsh screen tmux run-parts "
    "start-stop-daemon ";

// Like sh -c, perl -ne or node --eval. The options of an interpreter end at its script.
bool has_code_as_argument(const std::string& name, rest_of_command arguments) {
    if (name == "java" || (!is_among(shells, name) && !is_among(interpreters, name))) return false;
    const char* letters = is_among(shells, name) || name == "python" ? "c" : "ceEMprRB";
    for (std::string_view before; const auto& word : arguments) {
        if (word.starts_with("--eval") || word.starts_with("--print")) return true;
        if (word.starts_with('-') && !word.starts_with("--") && word.find_first_of(letters) < word.find('/'))
            return true;
        if ((name == "python" && word == "-m") || (word.starts_with('/') && !before.starts_with('-'))) break;
        before = word;
    }
    return false;
}

bool is_plain(rest_of_command words) {
    constexpr std::string_view change_no_path = " exec nice ionice nohup setsid prlimit stdbuf timeout chrt taskset ";
    for (bool is_wrapped = false; !words.empty(); words = words.subspan(1)) {
        const auto& word = words.front();
        const auto name = plain_name(word);
        if (gives_up_root(words)) return true;
        if (word.find('$') != nowhere && !word.starts_with("$SG")) return false;
        if (is_among(change_no_path, name) || (name == "env" && words.size() > 1 && !words[1].starts_with('-'))) {
            is_wrapped = true;
            continue;
        }
        if (is_assignment(word) && word.find_first_of(" \t;") != nowhere) return false;
        if (is_assignment(word)) continue;
        auto has_name = [&name](const wrapper& item) { return is_among(item.names, name); };
        if (name == "su" || name == "runuser" || is_among(take_code, name) ||
            std::any_of(wrappers.begin(), wrappers.end(), has_name) || has_code_as_argument(name, words.subspan(1)))
            return false;
        // Behind a wrapper, a word without a slash may still be the value of an option.
        if (!is_wrapped || word.starts_with('/')) break;
    }
    return true;
}

}  // namespace

bool is_plain_command(const std::string& line) {
    const auto all = simple_commands_of(line);
    return all.empty() || (all.size() == 1 && !all[0].computes_words && is_plain(all[0].words));
}

files_run files_run_by(const std::string& command, const std::vector<std::string>& directories) {
    file_finder finder;
    for (const auto& directory : directories) finder.begin_in(directory);
    finder.line(command);
    return std::move(finder.found);
}

std::vector<std::string> bare_words_of(const std::string& command) {
    std::vector<std::string> words;
    for (std::size_t at = 0, end = 0; at < command.size(); at = end + 1) {
        end = std::min(command.find_first_of(" \t'\";&|()=", at), command.size());
        const auto word = command.substr(at, end - at);
        if (!word.empty()) words.push_back(word.substr(word.rfind('/') + 1));
    }
    return words;
}

bool is_group_with_power(const std::string& name) {
    return is_among(" 0 root dialout disk docker incus-admin kmem libvirt lxd shadow sudo ", name);
}

bool keeps_group_root(const std::string& command) {
    const auto words = bare_words_of(command);
    for (auto begin = std::find(words.begin(), words.end(), "setpriv"); begin != words.end();) {
        const auto end = std::find(begin + 1, words.end(), "setpriv");
        const auto group = std::find(begin, end, "--regid");
        bool has_other_group = end - group > 1 && group[1] != "root" && group[1] != "0";
        if (std::find(begin, end, "--reuid") != end && !has_other_group) return true;
        begin = end;
    }
    return false;
}

bool gives_up_root(std::span<const std::string> words) {
    constexpr std::size_t words_max = 64;
    return !words.empty() && is_among(" setpriv su runuser sudo ", plain_name(words.front())) &&
           file_finder().first_changes_user(words.first(std::min(words.size(), words_max)));
}

}  // namespace mainstay
