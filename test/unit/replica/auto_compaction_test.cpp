#include "server/core/etcd/service/auto_compaction.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace std::chrono_literals;

TEST_CASE("auto_compaction: it is off by default", "[replica][keys]") {
    etcd::auto_compaction off{etcd::key_settings{}};
    off.restart(1h);
    CHECK_FALSE(off.next_deadline());
    CHECK_FALSE(off.on_tick(1'000'000, 1000h));
}

TEST_CASE("auto_compaction: a revision is kept for the period", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_period = 1h;
    etcd::auto_compaction hourly{configured};
    hourly.restart(0h);
    // Revision n is reached after n samples.
    std::int64_t revision = 1;
    for (auto now = 6min; now <= 60min; now += 6min) {
        CHECK(hourly.next_deadline() == now);
        CHECK_FALSE(hourly.on_tick(++revision, now));
    }
    CHECK(hourly.on_tick(12, 66min) == 2);
    CHECK_FALSE(hourly.on_tick(13, 67min));
    CHECK(hourly.on_tick(13, 72min) == 3);
}

TEST_CASE("auto_compaction: a number of revisions is kept", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_revision_count = 1000;
    etcd::auto_compaction counting{configured};
    counting.restart(0h);
    CHECK_FALSE(counting.on_tick(5000, 1min));
    CHECK(counting.on_tick(5000, 5min) == 4000);
    CHECK_FALSE(counting.on_tick(5000, 10min)); // nothing new
    CHECK(counting.on_tick(5001, 15min) == 4001);
}

TEST_CASE("auto_compaction: a new leader waits for a whole period", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_period = 1h;
    etcd::auto_compaction hourly{configured};
    hourly.restart(0h);
    for (auto now = 6min; now <= 60min; now += 6min) {
        CHECK_FALSE(hourly.on_tick(10, now));
    }
    hourly.restart(60min);
    CHECK_FALSE(hourly.on_tick(10, 66min));
}
