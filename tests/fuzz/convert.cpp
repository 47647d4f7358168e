// Feeds `hactl convert` with the files of Serviceguard, Heartbeat and keepalived, and with their scripts. Mainstay has
// to read what the command writes, and the report may name only lines that exist.
#include <algorithm>

#include "base/script_text.hpp"
#include "hactl/convert/convert.hpp"
#include "input.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace mainstay;
    auto whole = fuzz::text_of(data, size);
    (void)shell_for(whole);
    (void)shell_options_of(whole);
    (void)first_foreign_line(whole);
    // The first line of each message is the name of the file.
    std::vector<named_text> files;
    for (const auto& text : fuzz::messages_of(whole)) {
        auto end = std::min(text.find('\n'), text.size());
        files.push_back({text.substr(0, end), text.substr(end)});
    }
    auto own = parse_subnet("10.1.0.1/24").value_or(ip_subnet{});
    auto done = hactl::convert::convert_files(files, {"alpha", {own}, {{"eth0", own}}, {"/etc/init.d/nginx"}});
    if (!done) return 0;
    for (const auto& line : done->report) {
        fuzz::must(line.where.line <= size + 1);
        (void)to_text(line);
    }
    (void)parse_configuration(done->files);
    return 0;
}
