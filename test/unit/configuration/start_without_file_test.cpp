#include "server/configuration/load.hpp"

#include <catch2/catch.hpp>

#include <array>
#include <string_view>

namespace {

using namespace conclave;
using namespace conclave::configuration;
using namespace std::chrono_literals;
using namespace std::string_view_literals;

std::string first_line(const loaded& outcome) {
    return outcome.diagnostics.empty() ? std::string{} : to_string(outcome.diagnostics.front());
}

TEST_CASE("load: arguments are port and directory and tick and connections", "[load]") {
    const std::array<std::string_view, 4> arguments{"2999", "/nowhere/data", "500", "7"};
    const loaded all = from_arguments(arguments);
    CHECK(all.usable());
    CHECK(all.values.listeners == std::vector<endpoint>{{"127.0.0.1", 2999}});
    CHECK(all.values.data_directory == "/nowhere/data");
    CHECK(all.values.core.tick == 500ms);
    CHECK(all.values.core.session_timeout_ms_max == 10'000);
    CHECK(all.values.network.connection_count_max_per_address == 7);

    const loaded two = from_arguments(std::span(arguments).first(2));
    CHECK(two.usable());
    CHECK(two.values.core.tick == settings{}.core.tick);
}

TEST_CASE("load: a start without a file serves etcd clients if port 2379 is free", "[load]") {
    const std::vector<endpoint> usual{{"127.0.0.1", 2379}};
    for (const loaded& each :
         {without_file(), from_arguments(std::array{"2181"sv, "/nowhere"sv})}) {
        CHECK(each.usable());
        CHECK(each.values.etcd.listeners == usual);
        CHECK(each.values.etcd.port_is_optional);
    }
    const loaded taken = from_arguments(std::array{"2379"sv, "/nowhere"sv});
    CHECK(taken.usable());
    CHECK(taken.values.etcd.listeners.empty());
}

TEST_CASE("load: arguments that are too few or too many or wrong are refused", "[load]") {
    const std::array<std::string_view, 5> arguments{"x", "/nowhere", "2000", "60", "more"};
    CHECK(
        first_line(from_arguments(std::span(arguments).first(1))) ==
        "command line: error: expected: port datadir [ticktime] [maxcnxns]"
    );
    CHECK_FALSE(from_arguments(arguments).usable());
    CHECK(
        first_line(from_arguments(std::span(arguments).first(2))) ==
        "command line: error: clientPort: not a valid port: \"x\" is not a whole number"
    );
}

} // namespace
