// A shared block device or file, read and written without any cache. Calls block as long as the device does, so a
// caller that must not wait needs a separate thread.
#pragma once

#include <memory>
#include <string>

#include "arbitrator/disk_claim.hpp"

namespace mainstay::arbitrator {

class disk_device {
public:
    // The errors name the device. A block device without direct I/O is refused, because we would not see what another
    // machine has written.
    [[nodiscard]] static result<disk_device> open(const std::string& path);
    disk_device(disk_device&& other) noexcept;
    disk_device& operator=(disk_device&& other) noexcept;
    ~disk_device();
    disk_device(const disk_device&) = delete;
    disk_device& operator=(const disk_device&) = delete;

    // Reads the head and as many slots as it names. Returns only the head if the head is not valid.
    [[nodiscard]] result<bytes> read_all();
    [[nodiscard]] result<bytes> read(std::uint64_t offset, std::size_t size);
    // Durable when it returns.
    [[nodiscard]] result<void> write(std::uint64_t offset, std::string_view data);
    [[nodiscard]] result<std::uint64_t> size();
    [[nodiscard]] bool direct() const { return direct_; }

private:
    disk_device(int fd, bool direct, std::string path) : fd_(fd), direct_(direct), path_(std::move(path)) {}
    [[nodiscard]] std::unexpected<error> problem(const char* doing) const;

    int fd_ = -1;
    bool direct_ = true;
    std::string path_;
};

// Does what the claim asks for until it is done.
void carry_out(disk_claim& claim, disk_device& device);

struct format_wish {
    std::string path;
    store_id store;
    std::uint32_t slots = slots_default;
    bool force = false;
};
// Formats a device, and creates the file if it is missing. Refuses a device that looks used, unless forced.
[[nodiscard]] result<void> format_device(const format_wish& wish);

}  // namespace mainstay::arbitrator
