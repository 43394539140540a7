#include "server/tools/from_zookeeper/takeover/census.hpp"
#include "server/tools/from_zookeeper/takeover/learner_protocol.hpp"
#include "test/unit/maintenance/zookeeper_bytes.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::takeover {

namespace {

using test::jute_of;

constexpr copy_position known_position{zxid{epoch{2}, 5}, epoch{2}};

bytes leader_packet(std::int32_t type, std::uint32_t counter = 0, const bytes& data = {}) {
    return jute_of(type, zxid{epoch{2}, counter}, data, -1);
}

bytes transaction_at(std::uint32_t counter) {
    return jute_of(maintenance::zookeeper_transaction{1, 1, zxid{epoch{2}, counter}, 0, -1, {}});
}

const bytes greeting = leader_packet(17, 0, jute_of(0x10000));
const bytes difference =
    leader_packet(13, 6) + leader_packet(2, 6, transaction_at(6)) + leader_packet(4, 6);
const bytes end_of_catch_up = leader_packet(10, 0, "members") + leader_packet(12);

bytes snapshot_at(std::uint32_t counter) {
    test::snapshot_writer file;
    file.sessions({}).acls({}).node("", "").end_of_nodes();
    return leader_packet(15, counter) + file.octets().substr(16) + jute_of(bytes{"BenWasHere"});
}

struct played_leader final : learner_port {
    std::string events;
    std::vector<bytes> sent;
    learner_end end{};

    explicit played_leader(bytes input, std::optional<copy_position> copy = known_position) {
        test::text_source source{std::move(input), 64};
        maintenance::archive_reader in{source};
        end = follow_leader(in, *this, 1'000'001, copy);
    }

    void send(bytes_view packet) override { sent.emplace_back(packet); }

    void read_snapshot(maintenance::archive_reader& in) override {
        snapshot_census nodes;
        read_zookeeper_snapshot_body(in, nodes);
    }

    void on_caught_up(catch_up received) override {
        events += fmt::format(
            "{} and {} from {};",
            received.snapshot_at ? "snapshot" : "copy",
            received.transactions.size(),
            received.members
        );
    }

    void on_committed(bytes transaction) override {
        events += fmt::format(
            "{};", maintenance::decode_zookeeper_transaction(transaction)->at.counter()
        );
    }

    void on_reconfigured(bytes_view members) override { events += bytes{members} + ';'; }

    void on_ping(zxid) override { events += "ping;"; }

    void on_echo() override { events += "echo;"; }
};

} // namespace

TEST_CASE("learner: without a copy it asks for a snapshot as an observer without a vote") {
    const played_leader run{greeting + snapshot_at(5) + end_of_catch_up, std::nullopt};
    CHECK(run.events == "snapshot and 0 from members;");
    CHECK(
        run.sent ==
        std::vector{
            jute_of(16, zxid{}, jute_of(std::int64_t{1'000'001}, 0x10000, std::int64_t{0}), -1),
            jute_of(18, zxid{-1}, jute_of(-1), -1),
            leader_packet(3),
            leader_packet(3)}
    );
}

TEST_CASE("learner: it passes on what follows the catch-up in order") {
    const bytes reconfig = jute_of(std::int64_t{1}) + transaction_at(8) +
                           jute_of(bytes{"/zookeeper/config"}, bytes{"others"}, -1);
    const played_leader run{
        greeting + difference + end_of_catch_up + leader_packet(8, 7, transaction_at(7)) +
        leader_packet(19, 8, reconfig) + leader_packet(6) + leader_packet(5, 9)};
    CHECK(run.events == "copy and 1 from members;7;8;others;echo;ping;");
    CHECK(run.sent.back() == leader_packet(5, 9));
}

TEST_CASE("learner: nothing counts if the leader dies at any byte of the catch-up") {
    const bytes whole =
        greeting + GENERATE(as<bytes>{}, difference, snapshot_at(5)) + end_of_catch_up;
    for (std::size_t size = 0; size < whole.size(); ++size) {
        const played_leader run{whole.substr(0, size)};
        CHECK(run.events.empty());
        CHECK(
            run.end ==
            (size < greeting.size() ? learner_end::not_greeted : learner_end::input_failed)
        );
    }
}

TEST_CASE("learner: it does not follow a leader that is behind the copy") {
    const copy_position later{known_position.last, epoch{3}};
    CHECK(played_leader{greeting + difference, later}.end == learner_end::older_epoch);
    const copy_position of_earlier_leader{zxid{epoch{1}, 5}, epoch{1}};
    const bytes truncation = greeting + leader_packet(14, 4);
    CHECK(played_leader{truncation, of_earlier_leader}.end == learner_end::truncated);
}

TEST_CASE("learner: a leader may still be applying a transaction that it has sent") {
    CHECK(played_leader{greeting + leader_packet(14, 4)}.end == learner_end::behind);
    CHECK(played_leader{greeting + snapshot_at(4)}.end == learner_end::behind);
}

TEST_CASE("learner: a copy that was ahead of its leader continues only with a snapshot") {
    copy_position doubtful = known_position;
    doubtful.was_ahead = true;
    CHECK(played_leader{greeting + difference, doubtful}.end == learner_end::needs_snapshot);
}

TEST_CASE("learner: a packet that breaks the protocol ends the link") {
    const bytes wrong = GENERATE(
        leader_packet(99),
        leader_packet(4, 7),
        leader_packet(12),
        leader_packet(8, 7, "short"),
        leader_packet(19)
    );
    const played_leader run{greeting + difference + end_of_catch_up + wrong + leader_packet(6)};
    CHECK(run.events == "copy and 1 from members;");
}

} // namespace conclave::takeover
