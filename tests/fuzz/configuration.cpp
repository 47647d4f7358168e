// Whatever an administrator's editor leaves: problems with their lines, or a configuration that, printed, is read as
// the same one.
#include <cstdint>
#include <cstdlib>

#include "model/rules/check.hpp"
#include "model/rules/root_commands.hpp"
#include "model/syntax/parse.hpp"
#include "model/syntax/print.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace mainstay;
    std::vector<named_text> files{{"fuzz.conf", std::string(reinterpret_cast<const char*>(data), size)}};
    auto parsed = parse_translated(files, std::vector{parse_subnet("10.77.0.1/24").value_or(ip_subnet{})});
    if (!parsed.ok()) return 0;
    auto programs = programs_of(parsed.config);
    add_further_questions(parsed.config, programs);
    auto wrong = check_configuration(parsed.config);
    if (has_errors(wrong)) return 0;
    auto printed = print_configuration(parsed.config);
    std::vector<named_text> again{{"printed", printed}};
    auto second = parse_configuration(again);
    if (!second.ok() || print_configuration(second.config) != printed) std::abort();
    return 0;
}
