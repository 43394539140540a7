#include "server/core/etcd/service/auto_compaction.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace std::chrono_literals;

namespace {

std::optional<std::int64_t>
due_at_leader(etcd::auto_compaction& of, std::int64_t revision, replica::time_point now) {
    of.sample(revision, now);
    return of.take_due(1);
}

} // namespace

TEST_CASE("auto_compaction: it is off by default", "[replica][keys]") {
    etcd::auto_compaction off{etcd::key_settings{}};
    off.sample(1, 1h);
    CHECK_FALSE(off.next_deadline());
    CHECK_FALSE(due_at_leader(off, 1'000'000, 1000h));
}

TEST_CASE("auto_compaction: a revision is kept for the period", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_period = 1h;
    etcd::auto_compaction hourly{configured};
    hourly.sample(1, 0h);
    // Revision n is reached after n samples.
    std::int64_t revision = 1;
    for (auto now = 6min; now <= 60min; now += 6min) {
        CHECK(hourly.next_deadline() == now);
        CHECK_FALSE(due_at_leader(hourly, ++revision, now));
    }
    CHECK(due_at_leader(hourly, 12, 66min) == 2);
    CHECK_FALSE(due_at_leader(hourly, 13, 67min));
    CHECK(due_at_leader(hourly, 13, 72min) == 3);
}

TEST_CASE("auto_compaction: a number of revisions is kept", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_revision_count = 1000;
    etcd::auto_compaction counting{configured};
    counting.sample(1, 0h);
    CHECK_FALSE(due_at_leader(counting, 5000, 1min));
    CHECK(due_at_leader(counting, 5000, 5min) == 4000);
    CHECK_FALSE(due_at_leader(counting, 5000, 10min)); // nothing new
    CHECK(due_at_leader(counting, 5001, 15min) == 4001);
}

TEST_CASE("auto_compaction: a new leader uses the samples that it took before", "[replica][keys]") {
    etcd::key_settings configured;
    configured.compaction_period = 1h;
    etcd::auto_compaction hourly{configured};
    for (auto now = 0min; now <= 60min; now += 6min) {
        hourly.sample(10 + now.count(), now);
    }
    CHECK(hourly.take_due(0) == 10);
    CHECK_FALSE(hourly.take_due(0));
    hourly.forget_proposal();
    CHECK_FALSE(hourly.take_due(10));
    CHECK(hourly.take_due(0) == 10);
}
