#include "server/ports/net/peers/address_cache.hpp"

#include <catch2/catch.hpp>

namespace conclave::net::address_cache_test {

using namespace std::chrono_literals;

TEST_CASE("address cache: only a name that stays unknown loses its addresses", "[net]") {
    const std::vector<tcp::endpoint> found{{asio::ip::address_v4::loopback(), 2888}};
    const address_cache::time_point start{};
    address_cache cache;
    cache.on_lookup({}, found, start);
    cache.on_lookup(asio::error::host_not_found, {}, start + 1h);
    cache.on_lookup(asio::error::host_not_found, {}, start + 1h + 59s);
    REQUIRE(cache.addresses() == found);

    SECTION("the grace period ends") {
        cache.on_lookup(asio::error::host_not_found, {}, start + 1h + 60s);
        CHECK(cache.addresses().empty());
        cache.on_lookup({}, found, start + 2h);
    }
    SECTION("the name server fails") {
        cache.on_lookup(asio::error::host_not_found_try_again, {}, start + 2h);
        cache.on_lookup(asio::error::host_not_found_try_again, {}, start + 3h);
    }
    SECTION("the peer has answered meanwhile") {
        cache.confirm();
    }
    cache.on_lookup(asio::error::host_not_found, {}, start + 4h);
    CHECK(cache.addresses() == found);
}

} // namespace conclave::net::address_cache_test
