// Did a package still run here when another node had taken it over? The lease should have ended it first. If it did
// not, the clock of this machine stood still or a proof was false. The administrator must then check the data, even a
// week later.
#pragma once

#include <map>
#include <string>

#include "node/packages/runner.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

// The package runs here, and the log has a newer generation of it.
void say_active_twice(turn& now, const std::string& name);
// This machine was paused, and its packages run on now.
void note_pause(turn& now, const std::map<std::string, runner>& runners, duration pause);
// A machine that hears nobody after its pause halts its packages or resets itself. It learns only later who had taken
// them over.
void look_back_at_pause(turn& now);

}  // namespace mainstay::node
