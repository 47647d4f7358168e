// Would one package start the systemd unit of another, under an alias or as a dependency? It would run twice then.
// Would one stop the unit of another? That package would fail then.
#pragma once

#include "model/rules/programs.hpp"

namespace mainstay {

void judge_shared_units(const configuration& config, const std::vector<named_program>& programs,
                        const program_looks& looks, problems& found);

}  // namespace mainstay
