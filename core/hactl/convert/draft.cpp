#include "hactl/convert/draft.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include "model/secrets.hpp"

namespace mainstay::hactl::convert {

std::string draft::new_name(const std::string& kind, std::string_view wanted) {
    constexpr std::size_t longest = 39;
    std::string plain;
    for (char c : wanted.substr(0, longest))
        plain += std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' ? c : '_';
    plain.erase(plain.find_last_not_of("._-") + 1);
    plain.erase(0, plain.find_first_not_of("._-"));
    if (plain.empty()) plain = "unnamed";
    auto name = plain;
    for (int number = 2; !names_.emplace(kind, name).second; ++number)
        name = fmt::format("{}-{}", plain.substr(0, longest - 5), number);
    return name;
}

void draft::write(const std::string& file, const text_lines& lines) {
    for (const auto& line : lines) texts_[file].append(line).push_back('\n');
}

void draft::note(const origin& from, fate what, std::string why, text_lines lines) {
    for (auto& line : lines) line = without_secrets(line, {}, {});
    for (auto& line : lines) line.erase(line.find_last_not_of('\n') + 1);
    report_.push_back({from.where, from.keyword, what, std::move(why), std::move(lines)});
}

void draft::translate(const origin& from, const std::string& file, const text_lines& lines, std::string why) {
    write(file, lines);
    note(from, fate::translated, std::move(why), lines);
}

void draft::advise(const origin& from, const std::string& file, const std::string& why, const text_lines& advice) {
    for (const auto& line : split_at(fmt::format("{}: {}: {}", to_string(from.where), from.keyword, why), "\n"))
        write(file, {"# " + line});
    for (const auto& line : advice) write(file, {"#   " + line});
}

void draft::refuse(const origin& from, const std::string& file, const std::string& why, const text_lines& advice) {
    advise(from, file, why, advice);
    write(file, {fmt::format("{} {}  # delete this line when you have dealt with it", refused_mark, from.keyword)});
    note(from, fate::refused, why, advice);
}

std::optional<ip_subnet> draft::subnet_here(const ip_address& address) const {
    std::optional<ip_subnet> best;
    for (const auto& own : here.networks) {
        bool is_one_address = own.prefix == (own.network.v6 ? 128U : 32U);
        if (!is_one_address && contains(own, address) && (!best || own.prefix > best->prefix)) best = own;
    }
    return best;
}

bool draft::is_here(const ip_address& address) const {
    return std::any_of(here.networks.begin(), here.networks.end(),
                       [&address](const auto& own) { return own.network == address; });
}

std::string draft::with_prefix(const ip_address& address) const {
    auto subnet = subnet_here(address);
    return subnet ? to_string(ip_subnet{address, subnet->prefix}) : to_string(address);
}

std::string draft::use_subnet(const std::optional<ip_subnet>& subnet) {
    return subnet ? *subnets_.insert(to_string(network_of(*subnet))).first : unknown_subnet;
}

conversion draft::finish() && {
    if (texts_.contains(cluster_file))
        for (const auto& subnet : subnets_) write(cluster_file, {"subnet " + subnet});
    conversion out{{}, std::move(report_)};
    for (const auto& [name, text] : texts_) {
        std::string head = "# Written by hactl convert.\n";
        if (text.contains(" <")) head += "# Fill in what stands in <...>: the old files don't say it.\n";
        out.files.push_back({name, head + text});
    }
    return out;
}

text_lines split_at(std::string_view text, std::string_view separator) {
    text_lines parts;
    for (auto end = text.find(separator); end != std::string_view::npos; end = text.find(separator)) {
        parts.emplace_back(text.substr(0, end));
        text.remove_prefix(end + separator.size());
    }
    parts.emplace_back(text);
    return parts;
}

text_lines words_in(std::string_view text) {
    text_lines words;
    std::istringstream in{std::string(text)};
    for (std::string word; in >> word;) words.push_back(word);
    return words;
}

bool is_among(std::string_view word, std::string_view list) {
    auto words = words_in(list);
    return std::ranges::contains(words, word);
}

std::vector<heartbeat_line> heartbeat_lines(const named_text& file) {
    std::vector<heartbeat_line> lines;
    std::uint32_t number = 0;
    bool goes_on = false;
    for (auto text : split_at(file.text, "\n")) {
        ++number;
        text.erase(std::min(text.find('#'), text.size()));
        text.erase(text.find_last_not_of(" \t\r") + 1);
        if (!goes_on) lines.push_back({{file.name, number}, {}});
        goes_on = text.ends_with('\\');
        if (goes_on) text.pop_back();
        for (auto& word : words_in(text)) lines.back().words.push_back(std::move(word));
    }
    std::erase_if(lines, [](const auto& line) { return line.words.empty(); });
    return lines;
}

}  // namespace mainstay::hactl::convert
