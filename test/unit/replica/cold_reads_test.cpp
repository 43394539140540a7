/// The order and the pace in which reads are tried again after a report of the disk.
#include "server/core/etcd/service/cold_reads.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <random>
#include <set>

namespace conclave::cold_reads_test {

using namespace std::chrono_literals;

namespace {

struct reads_and_disk {
    etcd::cold_reads reads;
    std::set<kv::call_id> on_disk;
    std::set<kv::call_id> waiting;
    bool is_report_due = false;
    std::uint32_t last_stream = 0;
    replica::time_point now{};

    kv::call_id add(std::uint32_t connection, int count = 1) {
        for (; count != 0; --count) {
            const kv::call_id call{connection, ++last_stream};
            reads.add({call, kv::method::range, "request", {}});
            waiting.insert(call);
        }
        is_report_due = true;
        return {connection, last_stream};
    }

    void report() {
        is_report_due = false;
        reads.on_rows_fetched();
    }

    /// @return the number of reads that were tried
    std::size_t run_batch(std::chrono::microseconds after = 0us) {
        std::size_t count = 0;
        reads.work(now += after, [&](std::span<const etcd::waiting_read> group) {
            REQUIRE(group.size() <= 16);
            count += group.size();
            rows::key_marks missing;
            for (std::size_t index = 0; index < group.size(); ++index) {
                if (on_disk.contains(group[index].from)) {
                    missing.set(index);
                    is_report_due = true;
                } else {
                    REQUIRE(waiting.erase(group[index].from) == 1);
                }
            }
            return missing;
        });
        return count;
    }

    std::size_t run_until_rest() {
        std::size_t count = 0;
        for (int batch = 0; reads.has_work(); ++batch) {
            REQUIRE(batch < 10'000);
            count += run_batch();
        }
        return count;
    }
};

} // namespace

TEST_CASE("cold reads: a single read does not wait behind a flood", "[replica]") {
    reads_and_disk server;
    for (std::uint32_t connection = 1; connection <= 64; ++connection) {
        server.add(connection, 16);
    }
    if (GENERATE(false, true)) {
        server.on_disk = server.waiting;
        server.report();
        server.run_until_rest();
    }
    const kv::call_id single = server.add(65);
    server.report();

    CHECK(server.run_batch() == 17);
    CHECK_FALSE(server.waiting.contains(single));
}

TEST_CASE("cold reads: connections take turns", "[replica]") {
    reads_and_disk server;
    server.add(1, 1000);
    const kv::call_id last = server.add(2, 3);
    server.report();

    CHECK(server.run_batch() == 32);
    CHECK(server.waiting.contains(last));
    server.run_batch();
    CHECK_FALSE(server.waiting.contains(last));
}

TEST_CASE("cold reads: after a long batch, up to eight groups are tried", "[replica]") {
    reads_and_disk server;
    for (std::uint32_t connection = 1; connection <= 4; ++connection) {
        server.add(connection, 250);
    }
    server.report();

    CHECK(server.run_batch(1s) == 16);
    CHECK(server.run_batch(100us) == 16);
    CHECK(server.run_batch(8ms) == 64);
    CHECK(server.run_batch(1s) == 128);
}

TEST_CASE("cold reads: a report causes few attempts in vain", "[replica]") {
    reads_and_disk server;
    server.add(1, 1000);
    server.on_disk = server.waiting;
    CHECK_FALSE(server.reads.has_work());

    for (const std::size_t expected : {64U, 64U, 64U, 1U, 1U}) {
        server.report();
        CHECK(server.run_until_rest() == expected);
    }
}

TEST_CASE("cold reads: one that needs a second page does not queue again", "[replica]") {
    reads_and_disk server;
    const kv::call_id first = server.add(1);
    server.add(1, 1000);
    server.on_disk = {first};
    server.report();
    server.run_batch();
    REQUIRE(server.waiting.contains(first));

    server.on_disk.clear();
    server.report();
    server.run_batch();

    CHECK_FALSE(server.waiting.contains(first));
}

TEST_CASE("cold reads: each one begins once, unless it is forgotten", "[replica]") {
    std::mt19937 random{GENERATE(range(0U, 20U))};
    const auto below = [&](std::uint32_t end) {
        return static_cast<std::uint32_t>(random() % end);
    };
    reads_and_disk server;
    for (int step = 0; step < 500; ++step) {
        const std::uint32_t choice = below(10);
        if (choice < 4) {
            server.on_disk.insert(server.add(below(30), choice == 0 ? 20 : 1));
        } else if (choice == 4 && !server.waiting.empty()) {
            const kv::call_id gone = server.waiting.extract(server.waiting.begin()).value();
            REQUIRE(server.reads.forget(gone) == bytes_view{"request"}.size());
            REQUIRE(server.reads.forget(gone) == 0);
        } else if (choice == 5) {
            std::erase_if(server.on_disk, [&](kv::call_id) { return below(2) == 0; });
            server.report();
        } else {
            server.run_batch();
        }
        const auto count = std::ranges::count(server.waiting, 1U, &kv::call_id::connection);
        REQUIRE(
            server.reads.size_of(1) ==
            static_cast<std::size_t>(count) * bytes_view{"request"}.size()
        );
        REQUIRE((server.waiting.empty() || server.reads.has_work() || server.is_report_due));
    }
    server.on_disk.clear();
    if (server.is_report_due) {
        server.report();
    }
    server.run_until_rest();
    CHECK(server.waiting.empty());
}

} // namespace conclave::cold_reads_test
