#include "server/system/addresses/local_address.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

#include <initializer_list>
#include <vector>

using namespace conclave;

TEST_CASE("local addresses: of a name, those that others have are left out", "[net]") {
    using endpoints = std::vector<boost::asio::ip::tcp::endpoint>;
    const auto named = [](std::initializer_list<const char*> addresses) {
        endpoints all;
        for (const char* each : addresses) {
            all.emplace_back(boost::asio::ip::make_address(each), 1); // the port is not looked at
        }
        return all;
    };
    const auto kept = [](endpoints of_name) {
        keep_local_addresses(of_name);
        return of_name;
    };
    CHECK(kept(named({"127.0.0.1", "127.0.0.2"})) == named({"127.0.0.1", "127.0.0.2"}));
    CHECK(kept(named({"192.0.2.1", "127.0.0.1"})) == named({"127.0.0.1"})); // RFC 5737: nobody's
    CHECK(kept(named({"192.0.2.1"})) == named({"192.0.2.1"}));
}
