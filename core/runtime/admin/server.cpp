#include <utility>

#include "runtime/admin/server.hpp"

#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <deque>
#include <set>

#include "base/limits.hpp"
#include "model/access.hpp"
#include "runtime/admin/methods.hpp"
#include "runtime/admin/request.hpp"
#include "runtime/admin/users.hpp"
#include "runtime/beside.hpp"
#include "runtime/plugin/user_door.hpp"

namespace mainstay::runtime {

namespace asio = boost::asio;
using local = asio::local::stream_protocol;

namespace {

constexpr std::size_t unsent_bytes_max = 4U << 20;   // a reader slower than this is let go
constexpr std::size_t unread_bytes_max = 64U << 20;  // ... and the slowest, when all together are slower than this
constexpr std::size_t pause_bytes = 64U << 10;       // with more, or more lines, to be taken nothing is read
constexpr std::size_t pause_lines = 16;
constexpr std::size_t lag_bytes = 64U << 10;  // for the line that says so
constexpr std::chrono::seconds lag_patience{30};

// It may wait for a directory service for ever, so the loop never calls it.
std::string user_name(uid_t uid) {
    std::array<char, 4096> buffer{};
    passwd entry{};
    passwd* found = nullptr;
    if (getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr) return found->pw_name;
    return "uid" + std::to_string(uid);
}

std::optional<uid_t> uid_of(local::socket& socket) {
    ucred peer{};
    socklen_t size = sizeof peer;
    if (::getsockopt(socket.native_handle(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return std::nullopt;
    return peer.uid;
}

// Nothing is read from it.
void turn_away(local::socket socket, std::int64_t code, const std::string& why) {
    auto line = admin_methods::error_line(code, why) + '\n';
    (void)::send(socket.native_handle(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

result<void> listen_at(local::acceptor& acceptor, const std::string& path) {
    ::unlink(path.c_str());
    boost::system::error_code error;
    acceptor.open(local(), error);
    auto mask = ::umask(0177);
    if (!error) acceptor.bind(local::endpoint(path), error);
    ::umask(mask);
    if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
    if (!error) return {};
    boost::system::error_code ignored;
    acceptor.close(ignored);
    return fail(path + ": " + error.message());
}

constexpr auto denied_code = static_cast<std::int64_t>(admin_error::denied);

class connection : public std::enable_shared_from_this<connection> {
public:
    connection(local::socket socket, admin_methods& methods, admin_caller caller, std::function<void(connection*)> gone)
        : socket_(std::move(socket)),
          methods_(methods),
          caller_(std::move(caller)),
          gone_(std::move(gone)),
          patience_(socket_.get_executor()) {}

    void start() { read(); }
    [[nodiscard]] const std::string& user() const { return caller_.user; }
    void dismiss(const std::string& why) {
        send(admin_methods::error_line(denied_code, why));
        close();
    }

    // Nothing was asked for that is not answered yet.
    [[nodiscard]] bool idle() const { return !watching_ && asked_.use_count() == 1 && output_.empty(); }
    [[nodiscard]] std::chrono::steady_clock::time_point last_used() const { return last_used_; }
    void make_room() {
        send(admin_methods::error_line(-32000, "too many connections, at most " + std::to_string(limits::connections) +
                                                   ": this one was idle for longest and is closed"));
        close();
    }

    [[nodiscard]] std::size_t unread() const { return watching_ && !lagging_ ? unsent_ : 0; }

    void happened(const node::happened& item) {
        if (!watching_ || lagging_) return;
        auto line = admin_methods::event_line(item, *watching_);
        if (!line) return;
        if (!caller_.is_root()) hide_from_users(*line);
        if (unsent_ + line->size() > unsent_bytes_max) return lag();
        send(std::move(*line), item.index.value);
    }

    // What waits is thrown away; the reader learns from where on, and has some time to take it.
    void lag() {
        lagging_ = true;
        auto kept = output_.begin() + 1;  // the first is being written
        auto first = std::find_if(kept, output_.end(), [](const auto& item) { return item.event != 0; });
        if (first == output_.end()) return close();
        auto since = first->event - 1;
        auto gone = std::remove_if(kept, output_.end(), [this](const auto& item) {
            if (item.event != 0) unsent_ -= item.line.size();
            return item.event != 0;
        });
        output_.erase(gone, output_.end());
        send(admin_methods::lagged_line(since));
        last_line_ = true;
        patience_.expires_after(lag_patience);
        patience_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
            auto self = weak.lock();
            if (self && !error) self->close();
        });
    }

private:
    void read() {
        socket_.async_read_some(asio::buffer(buffer_),
                                [self = shared_from_this()](const boost::system::error_code& error, std::size_t size) {
                                    if (error) return self->close();
                                    self->last_used_ = std::chrono::steady_clock::now();
                                    self->input_.append(self->buffer_.data(), size);
                                    self->take_lines();
                                });
    }

    // One after the other, as their answers are taken: who asks much and reads little waits.
    void take_lines() {
        if (!caller_.is_root()) return take_in_turn();
        std::size_t from = 0;
        auto end = input_.find('\n', searched_);
        for (; end != std::string::npos && open_ && !behind(); end = input_.find('\n', from)) {
            take(input_.substr(from, end - from));
            from = end + 1;
        }
        input_.erase(0, from);
        searched_ = end == std::string::npos ? input_.size() : 0;
        paused_ = behind();
        if (!open_ || paused_) return;
        if (input_.size() <= limits::request_bytes) return read();
        end_too_long(limits::request_bytes);
    }

    // Of other users than root, one line is taken in each turn.
    void take_in_turn() {
        auto end = input_.find('\n');
        paused_ = behind();
        if (!open_ || paused_) return;
        if (std::min(end, input_.size()) > limits::user_request_bytes) return end_too_long(limits::user_request_bytes);
        if (end == std::string::npos) return read();
        caller_.users->in_turn([self = shared_from_this(), end] {
            if (!self->open_) return;
            self->take(self->input_.substr(0, end));
            self->input_.erase(0, end + 1);
            self->take_in_turn();
        });
    }

    void end_too_long(std::size_t limit) {
        send(admin_methods::error_line(-32600, "a request may have at most " + std::to_string(limit) + " bytes"));
        close();
    }

    [[nodiscard]] bool behind() const { return unsent_ > pause_bytes || output_.size() > pause_lines; }

    void take(const std::string& line) {
        if (line.empty()) return;
        std::weak_ptr<connection> weak = shared_from_this();
        // Whoever still holds `asked` has not answered yet.
        auto filter = methods_.handle(line, caller_, [weak, asked = asked_](std::string answer) {
            auto self = weak.lock();
            if (!self || !self->open_) return;
            if (!self->caller_.is_root()) hide_from_users(answer);
            self->send(std::move(answer));
        });
        if (filter) watching_ = filter;
    }

    // `event` is the entry's index when it is one for a watcher.
    void send(std::string line, std::uint64_t event = 0) {
        if (!open_ || last_line_) return;
        // What was asked for is answered, however long that is: only what waits before it says that nobody reads.
        if (unsent_ > unsent_bytes_max + lag_bytes) return close();
        line += '\n';
        unsent_ += line.size();
        output_.push_back({std::move(line), event});
        if (output_.size() == 1) write();
    }

    void write() {
        asio::async_write(socket_, asio::buffer(output_.front().line),
                          [self = shared_from_this()](const boost::system::error_code& error, std::size_t) {
                              if (error || !self->open_) return self->close();
                              self->unsent_ -= self->output_.front().line.size();
                              self->output_.pop_front();
                              self->last_used_ = std::chrono::steady_clock::now();
                              if (!self->output_.empty()) self->write();
                              if (self->output_.empty() && self->last_line_) return self->close();
                              if (self->paused_ && !self->behind()) self->take_lines();
                          });
    }

    void close() {
        if (!open_) return;
        open_ = false;
        *caller_.has_hung_up = true;
        patience_.cancel();
        boost::system::error_code ignored;
        socket_.close(ignored);
        gone_(this);
    }

    local::socket socket_;
    admin_methods& methods_;
    admin_caller caller_;
    std::function<void(connection*)> gone_;
    std::array<char, 8192> buffer_{};
    std::string input_;
    std::size_t searched_ = 0;  // no line ends before
    bool paused_ = false;       // reads on when its answers are taken
    std::shared_ptr<const bool> asked_ = std::make_shared<const bool>(true);
    std::chrono::steady_clock::time_point last_used_ = std::chrono::steady_clock::now();
    struct waiting_line {
        std::string line;
        std::uint64_t event = 0;
    };
    std::deque<waiting_line> output_;
    std::size_t unsent_ = 0;
    std::optional<watch_filter> watching_;
    bool lagging_ = false;
    bool last_line_ = false;  // nothing more is sent; closed when the rest is written
    asio::steady_timer patience_;
    bool open_ = true;
};

}  // namespace

struct admin_server::body {
    body(asio::io_context& loop, admin_backend& backend, std::string where)
        : acceptor(loop),
          later(loop),
          methods(backend),
          node(backend),
          path(std::move(where)),
          users(loop),
          door(loop),
          door_pause(loop),
          user_path(path.substr(0, path.rfind('/') + 1) + "users.sock"),
          names(loop) {}
    ~body() {
        boost::system::error_code ignored;
        acceptor.close(ignored);
        ::unlink(path.c_str());
        ::unlink(user_path.c_str());
        for (const auto& item : std::set(user_connections)) item->dismiss("the socket is closed; connect again");
    }
    body(const body&) = delete;
    body& operator=(const body&) = delete;

    void accept() {
        acceptor.async_accept([this](const boost::system::error_code& error, local::socket socket) {
            if (error == asio::error::operation_aborted) return;
            if (!error) {
                admit(std::move(socket));
                return accept();
            }
            // No descriptor left, most likely: nobody is let in for a moment, the door stays.
            later.expires_after(std::chrono::milliseconds(100));
            later.async_wait([this](const boost::system::error_code& stopped) {
                if (!stopped) accept();
            });
        });
    }

    void admit(local::socket socket) {
        auto uid = uid_of(socket);
        if (!uid || (*uid != 0 && *uid != ::geteuid())) return;
        if (connections.size() >= limits::connections && !make_room())
            return turn_away(std::move(socket), -32000,
                             "too many connections, at most " + std::to_string(limits::connections) +
                                 ", and each waits for an answer or watches");
        add(connections, std::move(socket), {*uid == 0 ? "root" : "uid" + std::to_string(*uid), nullptr});
    }

    void add(std::set<std::shared_ptr<connection>>& all, local::socket socket, admin_caller caller) {
        auto fresh = std::make_shared<connection>(
            std::move(socket), methods, std::move(caller),
            [&all](connection* gone) { std::erase_if(all, [gone](const auto& item) { return item.get() == gone; }); });
        all.insert(fresh);
        fresh->start();
    }

    // The socket is opened to users only when this process has no part in it any more.
    void door_started(guard::unique_fd socket) {
        boost::system::error_code error;
        if (!wants_door || door.is_open()) return;
        local::acceptor listener(door.get_executor());
        bool given = socket && listen_at(listener, user_path) &&
                     plugin::send_note(socket.get(), {0, guard::unique_fd(listener.release(error))});
        if (given) door.assign(local(), socket.release(), error);
        if (!given || error || ::chmod(user_path.c_str(), 0666) != 0) return replace_door();
        accept_user();
    }

    void close_door() {
        boost::system::error_code ignored;
        door.close(ignored);
        life = std::make_shared<bool>();
        ::unlink(user_path.c_str());
    }

    void replace_door() {
        close_door();
        door_pause.expires_after(std::chrono::seconds(1));
        door_pause.async_wait([this, alive = std::weak_ptr(life)](const boost::system::error_code& error) {
            if (!error && !alive.expired()) start_door();
        });
    }

    // Users come in one by one. While the name of one is looked up, the others wait in the kernel's queue.
    void accept_user() {
        (void)plugin::send_note(door.native_handle(), {});
        door.async_wait(
            local::socket::wait_read, [this, alive = std::weak_ptr(life)](const boost::system::error_code&) {
                if (alive.expired()) return;
                auto note = plugin::receive_note(door.native_handle());
                if (!note) return replace_door();
                auto name = std::make_shared<std::string>();
                auto socket = std::make_shared<guard::unique_fd>(std::move(note->attached));
                auto go_on = [this, alive, name, socket] {
                    if (alive.expired()) return;
                    local::socket user(door.get_executor());
                    boost::system::error_code error;
                    if (*socket) user.assign(local(), socket->release(), error);
                    if (user.is_open()) admit_user(std::move(user), *name);
                    accept_user();
                };
                names.run([name, id = note->uid] { *name = user_name(id); }, [this, go_on] { users.in_turn(go_on); });
            });
    }

    [[nodiscard]] std::string against_looking(const std::string& user) const {
        return against_access(node.core().state().config,
                              {user, node.core().name(), "a look at the cluster", access_role::monitor});
    }

    void admit_user(local::socket socket, const std::string& user) {
        if (auto wrong = against_looking(user); !wrong.empty()) return turn_away(std::move(socket), denied_code, wrong);
        auto own = std::count_if(user_connections.begin(), user_connections.end(),
                                 [&user](const auto& item) { return item->user() == user; });
        if (static_cast<std::size_t>(own) >= limits::connections_per_user ||
            user_connections.size() >= limits::user_connections)
            return turn_away(std::move(socket), -32000,
                             "too many connections, at most " + std::to_string(limits::connections_per_user) +
                                 " for a user and " + std::to_string(limits::user_connections) + " for all users");
        add(user_connections, std::move(socket), {user, &users});
    }

    void follow_configuration() {
        for (const auto& item : std::set(user_connections))
            if (auto wrong = against_looking(item->user()); !wrong.empty()) item->dismiss(wrong);
        bool had_door = std::exchange(wants_door, start_door && has_access_policies(node.core().state().config));
        if (!wants_door) close_door();
        if (wants_door && !had_door) start_door();
    }

    // Who leaks connections must not lock out administrators, nor scripts that say what they need.
    bool make_room() {
        std::shared_ptr<connection> oldest;
        for (const auto& item : connections)
            if (item->idle() && (!oldest || item->last_used() < oldest->last_used())) oldest = item;
        if (oldest) oldest->make_room();
        return oldest != nullptr;
    }

    local::acceptor acceptor;
    asio::steady_timer later;
    admin_methods methods;
    admin_backend& node;
    std::string path;
    std::set<std::shared_ptr<connection>> connections;

    // Other users have their own socket, so that no flood of theirs stands in root's way.
    admin_users users;
    std::function<void()> start_door;
    bool wants_door = false;
    local::socket door;
    asio::steady_timer door_pause;
    std::string user_path;
    std::set<std::shared_ptr<connection>> user_connections;
    beside names;
    std::shared_ptr<bool> life = std::make_shared<bool>();  // a handler may be due already when its door is closed
};

admin_server::admin_server(std::unique_ptr<body> made) : body_(std::move(made)) {}
admin_server::~admin_server() = default;

result<std::unique_ptr<admin_server>> admin_server::open(asio::io_context& loop, const std::string& path,
                                                         admin_backend& backend) {
    auto made = std::make_unique<body>(loop, backend, path);
    if (auto listens = listen_at(made->acceptor, path); !listens) return std::unexpected(listens.error());
    made->accept();
    return std::unique_ptr<admin_server>(new admin_server(std::move(made)));
}

void admin_server::start_doors_with(std::function<void()> start) {
    body_->start_door = std::move(start);
    body_->follow_configuration();
}

void admin_server::door_started(guard::unique_fd socket) { body_->door_started(std::move(socket)); }

void admin_server::follow_configuration() { body_->follow_configuration(); }

void admin_server::happened(const node::happened& item) {
    auto everyone = body_->connections;  // one of them may leave meanwhile
    everyone.insert(body_->user_connections.begin(), body_->user_connections.end());
    for (const auto& connection : everyone) connection->happened(item);
    // Many that don't read are not to fill this machine's memory, which the daemon has locked.
    std::size_t unread = 0;
    for (const auto& connection : everyone) unread += connection->unread();
    if (unread <= unread_bytes_max) return;
    auto slowest = std::max_element(everyone.begin(), everyone.end(),
                                    [](const auto& a, const auto& b) { return a->unread() < b->unread(); });
    (*slowest)->lag();
}

}  // namespace mainstay::runtime
