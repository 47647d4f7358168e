// The round that has nodes call external scripts with `validate`, one script at a time.
#pragma once

#include "model/rules/validations.hpp"
#include "node/question_round.hpp"

namespace mainstay::node {

inline constexpr duration validation_limit{30'000'000};  // a script is killed after so long
// The patience covers that limit, the killing, and the way there and back.
inline constexpr waiting_times validation_times{
    .repeat = duration{1'000'000}, .patience = duration{37'000'000}, .longest = duration{120'000'000}};

struct script_asked {
    std::string node;
    std::uint64_t id = 0;
    std::string package;
    std::string path;
    std::vector<std::pair<std::string, std::string>> environment;
};

class validation_round : public question_round<script_asked, validation_result> {
public:
    validation_round(const std::vector<script_to_validate>& scripts, std::uint64_t first_id);

    // Returns false when no such question is open.
    bool answered(const std::string& node, std::uint64_t id, const validation_seen& seen);
};

}  // namespace mainstay::node
