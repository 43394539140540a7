#include "server/ports/admin/commands/commands.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::admin;

TEST_CASE("commands: a command is listed and found by all its names", "[admin]") {
    const bytes page = command_list_page("/commands");
    for (const command_entry& each : all_commands()) {
        INFO(each.name);
        CHECK_THAT(page, Catch::Contains("<a href=\"/commands/" + bytes{each.name} + "\">"));
        CHECK(find_command(each.name) == &each);
        for (const bytes_view alias : each.aliases) {
            CHECK(find_command(alias) == &each);
        }
    }
    CHECK(find_command("bogus") == nullptr);
}
