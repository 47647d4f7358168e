#include "model/syntax/written.hpp"

#include <algorithm>

#include "model/syntax/lexer.hpp"
#include "model/syntax/print.hpp"
#include "model/syntax/reword.hpp"

namespace mainstay {

namespace {

// Empty if the configuration has no such chapter.
std::string canonical_chapter(const configuration& config, const std::string& name) {
    if (name.empty()) return config.cluster.name.empty() ? "" : print_cluster(config.cluster);
    const auto* package = find_package(config, name);
    return package == nullptr ? "" : print_package(*package);
}

// A package is read together with the cluster, which completes its subnets. Empty if the text has errors,
// or another chapter too.
std::string meaning_in(const configuration& config, const std::string& name, const std::string& text) {
    std::vector<named_text> files{{"chapter", text}};
    if (!name.empty()) files.push_back({"cluster", print_cluster(config.cluster)});
    auto parsed = parse_files(files, networks_of(config));
    bool is_alone = parsed.config.packages.size() == (name.empty() ? 0 : 1);
    return parsed.ok() && is_alone ? canonical_chapter(parsed.config, name) : "";
}

bool means_the_same(const configuration& config, const std::string& name, const std::string& text) {
    auto meant = meaning_in(config, name, text);
    auto canonical = canonical_chapter(config, name);
    return !meant.empty() && (meant == canonical || meant == meaning_in(config, name, canonical));
}

std::string without_mark(const std::string& text) {
    std::string out;
    for (auto line : whole_lines(text))
        if (marked_configuration(line).empty()) out += line;
    return out;
}

// The defaults of these keywords depend on the fencing. If we wrote them out, they would stay when the fencing changes.
std::string without_implied_lines(const configuration& config, std::string text, const std::string& former) {
    problems ignored;
    const auto written = split_statements("", former, ignored);
    for (const char* keyword : {"on_quorum_loss", "lease_halt_timeout"}) {
        const auto all = split_statements("", text, ignored);
        const auto line = std::ranges::find_if(all, [keyword](const auto& said) { return said.keyword == keyword; });
        auto is_same = [&](const auto& said) { return said.keyword == keyword && said.rest == line->rest; };
        if (line == all.end() || std::ranges::any_of(written, is_same)) continue;
        const auto piece = whole_lines(text).at(line->where.line - 1);
        auto shorter = std::string(text).erase(static_cast<std::size_t>(piece.data() - text.data()), piece.size());
        if (means_the_same(config, "", shorter)) text = std::move(shorter);
    }
    return text;
}

// Empty if the configuration has no such chapter.
std::string chapter_text(const configuration& config, const std::string& name, const std::string& written) {
    auto former = without_mark(written);
    auto canonical = canonical_chapter(config, name);
    if (canonical.empty()) return {};
    if (means_the_same(config, name, former)) return former.ends_with('\n') ? former : former + '\n';
    for (auto what : {leave_out::defaults_and_subnets, leave_out::defaults, leave_out::nothing})
        if (auto text = reworded(canonical, former, what); means_the_same(config, name, text))
            return name.empty() ? without_implied_lines(config, std::move(text), former) : text;
    return canonical;
}

std::string usual_file_of(const std::string& name, const std::string& config_dir) {
    return config_dir + (name.empty() ? "/cluster.conf" : "/packages/" + name + ".conf");
}

std::vector<std::string> chapter_names(const configuration& config) {
    std::vector<std::string> out{""};
    for (const auto& package : config.packages) out.push_back(package.name);
    return out;
}

}  // namespace

std::string marked_configuration(std::string_view text) {
    for (auto line : whole_lines(text))
        if (line.starts_with(configuration_mark))
            if (auto end = line.find(": cluster apply refuses"); end != std::string_view::npos)
                return std::string(line.substr(configuration_mark.size(), end - configuration_mark.size()));
    return {};
}

std::vector<chapter> chapters_of(const named_text& file) {
    problems ignored;
    auto lines = whole_lines(file.text);
    std::vector<chapter> out;
    std::size_t next = 0;
    for (const auto& said : split_statements(file.name, file.text, ignored)) {
        if (said.keyword != "cluster_name" && said.keyword != "package_name") continue;
        std::size_t first = said.where.line - 1;
        while (first > next && lines[first - 1].starts_with('#')) --first;
        for (; !out.empty() && next < first; ++next) out.back().text += lines[next];
        auto name = said.rest.empty() ? "?" : whole_value(said.rest);
        out.push_back({said.keyword == "cluster_name" ? "" : name, file.name, {}});
    }
    for (; !out.empty() && next < lines.size(); ++next) out.back().text += lines[next];
    return out;
}

std::vector<chapter> as_written(const configuration& config, std::span<const named_text> files,
                                const std::string& config_dir) {
    std::map<std::string, chapter> known;
    for (const auto& file : files)
        for (const auto& item : chapters_of(file)) known.emplace(item.name, item);
    std::vector<chapter> out;
    for (const auto& name : chapter_names(config)) {
        const auto& was = known[name];
        out.push_back({name, was.file.empty() ? usual_file_of(name, config_dir) : was.file,
                       chapter_text(config, name, was.text)});
    }
    return out;
}

std::set<std::string> changed_chapters(const configuration& before, const configuration& after) {
    std::set<std::string> out;
    for (const auto* config : {&before, &after})
        for (const auto& name : chapter_names(*config))
            if (canonical_chapter(before, name) != canonical_chapter(after, name)) out.insert(name);
    return out;
}

bool lacks_change(const named_text& file, const configuration& before, const configuration& after) {
    auto counted = [](const std::string& text) {
        auto lines = whole_lines(text);
        return std::multiset<std::string>(lines.begin(), lines.end());
    };
    for (const auto& item : chapters_of(file)) {
        const auto was = canonical_chapter(before, item.name);
        const auto is = canonical_chapter(after, item.name);
        if (was == is) continue;
        const auto meant = counted(meaning_in(after, item.name, item.text));
        const auto former = counted(was);
        const auto present = counted(is);
        if (meant.empty() || former == present) return true;  // it has errors, or only the order has changed
        for (const auto& line : counted(was + is))
            if (former.count(line) != present.count(line) && meant.count(line) != present.count(line)) return true;
    }
    return false;
}

std::vector<file_change> follow_change(std::span<const named_text> files, const configuration& before,
                                       const configuration& after, const std::string& config_dir,
                                       std::span<const chapter> given) {
    auto changed = changed_chapters(before, after);
    for (const auto& item : given) changed.insert(item.name);
    auto text_for = [&](const std::string& name, const std::string& former) {
        auto own = std::find_if(given.begin(), given.end(), [&name](const auto& item) { return item.name == name; });
        return chapter_text(after, name, own == given.end() ? former : own->text);
    };
    auto missing = changed;
    // If a chapter stands in two files, the other one is most likely a backup.
    std::set<std::string> in_usual_file;
    for (const auto& file : files)
        for (const auto& item : chapters_of(file))
            if (file.name == usual_file_of(item.name, config_dir)) in_usual_file.insert(item.name);
    std::map<std::string, file_change> wanted;
    for (const auto& file : files)
        for (const auto& item : chapters_of(file)) {
            auto& into = wanted[file.name];
            if (!changed.contains(item.name)) {
                into.text += item.text;
                continue;
            }
            const bool is_copy = in_usual_file.contains(item.name) && file.name != usual_file_of(item.name, config_dir);
            if (!is_copy && missing.erase(item.name) != 0) into.text += text_for(item.name, item.text);
            if (!means_the_same(before, item.name, item.text) && !means_the_same(after, item.name, item.text))
                into.unapplied = true;
        }
    for (const auto& name : missing) {
        auto text = text_for(name, "");
        if (text.empty()) continue;
        auto [into, fresh] = wanted.try_emplace(usual_file_of(name, config_dir));
        into->second.unapplied = into->second.unapplied || fresh;  // a file of this name holds something unknown
        into->second.text += (into->second.text.empty() ? "" : "\n") + text;
    }
    std::vector<file_change> out;
    for (auto& [name, change] : wanted) {
        auto was = std::find_if(files.begin(), files.end(), [&name = name](const auto& f) { return f.name == name; });
        bool there = was != files.end() && !was->text.empty();
        if (!there || was->text != change.text)
            out.push_back({name, std::move(change.text), there && change.unapplied});
    }
    return out;
}

}  // namespace mainstay
