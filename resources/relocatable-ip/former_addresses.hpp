// Does a server still listen on an address that its package has given up? A change of the address restarts no server.
// Such a server lives and passes for healthy, but no client can reach it.
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "address.hpp"
#include "kernel.hpp"

namespace mainstay::relocatable_ip {

class former_addresses {
public:
    // Each address has a plugin process of its own, so those of one package share this folder.
    explicit former_addresses(std::filesystem::path folder = {}) : folder_(std::move(folder)) {}

    void add(const address& gone) const;
    // Returns "10.0.0.5, TCP port 80" for a server that does not listen on `present` too; or nothing. Forgets the
    // addresses without such a server.
    [[nodiscard]] std::string stranded_listener(const address& present, kernel& machine) const;

private:
    std::filesystem::path folder_;  // empty = nothing is remembered
};

}  // namespace mainstay::relocatable_ip
