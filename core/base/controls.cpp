#include "base/controls.hpp"

namespace mainstay {

std::size_t utf8_length(std::string_view text) {
    auto octet = [text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    unsigned first = octet(0);
    if (first < 0x80) return 1;
    std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    if (first < 0xc2 || first > 0xf4 || text.size() < length) return 0;
    for (std::size_t i = 1; i < length; ++i) {
        if ((octet(i) & 0xc0U) != 0x80) return 0;
    }
    unsigned second = octet(1);
    if ((first == 0xe0 && second < 0xa0) || (first == 0xed && second > 0x9f)) return 0;
    if ((first == 0xf0 && second < 0x90) || (first == 0xf4 && second > 0x8f)) return 0;
    return length;
}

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
        if (const auto length = utf8_length(std::string_view(text).substr(i)); length > 0)
            i += length - 1;
        else
            text[i] = '?';
    }
    return text;
}

}  // namespace mainstay
