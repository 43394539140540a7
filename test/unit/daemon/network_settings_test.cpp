#include "server/daemon/network_settings.hpp"

#include <catch2/catch.hpp>

namespace conclave {

TEST_CASE("a silent link lasts longer than the wait for a leader", "[network_settings]") {
    using namespace std::chrono_literals;
    const auto silence_timeout_for = [](std::chrono::milliseconds election_timeout) {
        configuration::settings configured;
        configured.core.election_timeout = election_timeout;
        return make_peer_settings(configured, {}, 1).limits.silence_timeout;
    };
    CHECK(silence_timeout_for(1s) == 10s);
    CHECK(silence_timeout_for(30s) == 60s);
}

} // namespace conclave
