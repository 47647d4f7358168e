// convert: reads the files of another cluster manager, writes ours into a folder, and checks them.
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "hactl/command.hpp"
#include "hactl/convert/convert.hpp"
#include "hactl/fields.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"
#include "runtime/host_addresses.hpp"

namespace mainstay::hactl {

namespace {

convert::old_node as_old_node(const context& c) {
    convert::old_node here{c.around.node, {}, {}, {}};
    for (const auto& own : runtime::host_addresses()) {
        here.networks.push_back({own.address, own.prefix});
        if (!is_special(own.address)) here.interfaces.emplace(own.label, here.networks.back());
    }
    std::error_code missing;
    for (auto folder : {convert::heartbeat_scripts, convert::init_scripts})
        for (const auto& entry : std::filesystem::directory_iterator(folder, missing))
            here.scripts.insert(entry.path().string());
    return here;
}

// Writes all files or none.
result<void> write_converted(const std::vector<named_text>& files) {
    std::error_code problem;
    for (const auto& file : files)
        if (std::filesystem::exists(std::filesystem::symlink_status(file.name, problem)))
            return fail(file.name + " is there already, so nothing was written; name another folder with --into");
    new_files made;
    for (const auto& file : files) {
        auto folder = std::filesystem::path(file.name).parent_path();
        std::filesystem::create_directories(folder, problem);
        if (problem) return fail(folder.string() + ": " + problem.message());
        if (auto added = made.add(file.name, file.text); !added) return added;
    }
    made.keep();
    return {};
}

// The report has shown the refused lines. Their marks would only keep the check from saying what else is missing.
std::vector<named_text> without_marks(std::vector<named_text> files) {
    const auto mark = fmt::format("\n{} ", convert::refused_mark);
    for (auto& file : files)
        for (auto at = file.text.find(mark); at != std::string::npos; at = file.text.find(mark, at))
            file.text[at + 1] = '#';
    return files;
}

nlohmann::json conversion_json(const convert::conversion& done) {
    nlohmann::json out{{"files", nlohmann::json::array()}, {"lines", nlohmann::json::array()}};
    for (const auto& file : done.files) out["files"].push_back(file.name);
    for (const auto& line : done.report)
        out["lines"].push_back({{"file", line.where.file},
                                {"line", line.where.line},
                                {"keyword", line.keyword},
                                {"fate", convert::word_for(line.what)},
                                {"why", line.why},
                                {"lines", line.lines}});
    return out;
}

}  // namespace

exit_code convert_command(context& c) {
    auto done = convert::convert_files(read_files(c, c.given.words), as_old_node(c));
    if (!done) return refuse(c, done.error().message);
    for (auto& file : done->files) file.name = (std::filesystem::path(c.given.into) / file.name).string();
    if (auto written = write_converted(done->files); !written) return refuse(c, written.error().message);
    auto refused = std::count_if(done->report.begin(), done->report.end(),
                                 [](const auto& line) { return line.what == convert::fate::refused; });
    if (!c.to.json) {
        for (const auto& line : done->report) c.to.line(convert::to_text(line));
        for (const auto& file : done->files) c.to.line("wrote " + file.name);
    }
    auto checked = check_without_daemon(c, without_marks(done->files));
    const auto& left = member(checked, "problems");
    bool ok = refused == 0 && is_set(checked, "ok");
    if (c.to.json) {
        auto out = conversion_json(*done);
        out["problems"] = left;
        out["ok"] = ok;
        c.to.line(out.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
        return ok ? exit_code::done : exit_code::refused;
    }
    c.to.err(render_problems(left, c.to));
    if (ok) {
        c.to.line("The files pass the check. Read them before you apply them.");
        return exit_code::done;
    }
    auto marks = refused == 0 ? "" : fmt::format(" (refused lines: {}; look for {})", refused, convert::refused_mark);
    return refuse(c, "the files are not complete yet" + marks +
                         ". Edit them, then run hactl cluster check on them, which may find more");
}

}  // namespace mainstay::hactl
