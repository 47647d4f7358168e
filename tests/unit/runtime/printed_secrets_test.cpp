// Which texts are compared with the passwords of the configuration?
#include "runtime/printed_secrets.hpp"

#include <catch2/catch.hpp>

using namespace mainstay;

TEST_CASE("a name that a user has chosen does not confirm the guess of a password") {
    cluster::state state;
    state.configuration_text = "pev_db_password summer0417\n";
    runtime::printed_secrets secrets;
    secrets.follow(state);
    auto shown = [&secrets](const std::string& instance, const std::string& text) {
        secrets.plugin_is_called({.request = request_id{1}, .instance = instance});
        node::input item = node::plugin_answer{.request = request_id{1}, .text = text};
        secrets.hide_in(item);
        return std::get<node::plugin_answer>(item).text;
    };
    CHECK(shown("db/filesystem /srv", "kept busy by summer0417") == "kept busy by summer0417");
    CHECK(shown("db/filesystem /srv", "exit 1, said: \nsummer0417") == "exit 1, said:  (hidden)");
    CHECK(shown("db/address 10.0.0.1", "port summer0417") == "port summer0417");
    CHECK(shown("strip", "no login with summer0417") == "no login with (hidden)");

    node::input check = node::process_exited{.tail = "try summer0417"};
    secrets.hide_in(check);
    CHECK(std::get<node::process_exited>(check).tail == "try (hidden)");
    CHECK(std::get<node::process_exited>(check).as_printed == "try summer0417");
}
