// The files and the commands of a unit that a user may own. The input is the unit's file and its environment file. Each
// line NAME=VALUE is also what systemd tells of the unit.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "units/rights.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace mainstay::units;
    const std::string text(reinterpret_cast<const char*>(data), size);
    const std::string file = std::filesystem::temp_directory_path() / "app.service";
    std::ofstream(file, std::ios::binary) << text;
    settings unit;
    std::istringstream lines(text);
    for (std::string name, value; std::getline(lines, name, '=') && std::getline(lines, value);) {
        name.erase(0, name.rfind('\n') + 1);
        std::istringstream in(value);
        const word_list words(std::istream_iterator<std::string>(in), {});
        if (words.empty()) continue;
        if (name.starts_with("ExecS") && name != "ExecSearchPath")
            unit.commands[name].push_back({words.front(), {words.begin() + 1, words.end()}, std::nullopt});
        else
            unit.values[name] = words;
    }
    unit.values["Id"] = {unit.values.contains("What") ? "app.mount" : "app@1.service"};
    unit.values["FragmentPath"] = unit.values["EnvironmentFiles"] = {file};
    unit.values.erase("DropInPaths");
    static_cast<void>(objections_to("app@1.service", [&unit](const std::string&) { return unit; }));
    return 0;
}
