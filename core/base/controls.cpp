#include "base/controls.hpp"

namespace mainstay {

std::string without_controls(std::string text) {
    auto byte = [&text](std::size_t at) { return at < text.size() ? static_cast<unsigned char>(text[at]) : 0xffU; };
    auto is_in = [&byte](std::size_t at, unsigned first, unsigned last) {
        return byte(at) >= first && byte(at) <= last;
    };
    for (std::size_t i = 0; i < text.size(); ++i) {
        std::size_t size = 0;
        if (byte(i) < 0x20 || byte(i) == 0x7f) size = 1;
        if (byte(i) == 0xc2 && byte(i + 1) < 0xa0) size = 2;                               // U+0080 to U+009F
        if (byte(i) == 0xe2 && byte(i + 1) == 0x80 && is_in(i + 2, 0xa8, 0xae)) size = 3;  // U+2028 to U+202E
        if (byte(i) == 0xe2 && byte(i + 1) == 0x81 && is_in(i + 2, 0xa6, 0xa9)) size = 3;  // U+2066 to U+2069
        text.replace(i, size, size, ' ');
    }
    return text;
}

}  // namespace mainstay
