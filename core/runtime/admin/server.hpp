// The administration socket (D13): JSON-RPC 2.0, one text per line, on RUN_DIR/admin.sock. This file does framing,
// limits and access; the methods are in method_table.cpp. docs/reference/admin-api.md is the contract.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "guard/unique_fd.hpp"
#include "runtime/admin/backend.hpp"

namespace boost::asio {
class io_context;
}

namespace mainstay::runtime {

class admin_server {
public:
    // Makes the socket anew; only the daemon's own user and root may talk to it. Other users have users.sock beside it.
    [[nodiscard]] static result<std::unique_ptr<admin_server>> open(boost::asio::io_context& loop,
                                                                    const std::string& path, admin_backend& backend);
    ~admin_server();
    // Users are let in only through a process of their own (plugin/user_door.hpp). `start` asks for one, and its socket
    // or the lack of one is the answer.
    void start_doors_with(std::function<void()> start);
    void door_started(guard::unique_fd socket);
    // An applied entry, for everyone who watches.
    void happened(const node::happened& item);
    // users.sock is there only while an access policy is. Users who have lost their role are disconnected.
    void follow_configuration();

private:
    struct body;
    explicit admin_server(std::unique_ptr<body> made);
    std::unique_ptr<body> body_;
};

}  // namespace mainstay::runtime
