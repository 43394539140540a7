/// Own writes between being accepted and being applied.
#include "server/core/replica/write_pipeline.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t body_size = 36; // with 64 for the rest of a request: 100

/// That many writes with sequence numbers from 1, which no leader has.
write_pipeline unsent_writes(int count) {
    write_pipeline made;
    for (int index = 0; index < count; ++index) {
        own_write& next = made.add({});
        next.request.body = bytes(body_size, 'x');
        made.resize(next, body_size);
    }
    return made;
}

std::vector<std::uint64_t> numbers_in(const forward_message& message) {
    std::vector<std::uint64_t> numbers;
    for (const forwarded_request& each : message.requests) {
        numbers.push_back(each.sequence);
    }
    return numbers;
}

} // namespace

TEST_CASE("write pipeline: a message holds the oldest writes that fit", "[replica][writes]") {
    write_pipeline writes = unsent_writes(5);
    const forward_message first = writes.take_message(epoch{3}, 9, 200);
    CHECK(numbers_in(first) == std::vector<std::uint64_t>{1, 2});
    CHECK(first.behind == 0);
    CHECK(writes.sent_size() == 2 * body_size);
    const forward_message second = writes.take_message(epoch{3}, 9, 1000);
    CHECK(numbers_in(second) == std::vector<std::uint64_t>{3, 4, 5});
    CHECK(second.behind == 2); // so that the leader notices if the first message is lost
    CHECK_FALSE(writes.has_unsent());
}

TEST_CASE("write pipeline: all that is not applied is sent again", "[replica][writes]") {
    write_pipeline writes = unsent_writes(3);
    static_cast<void>(writes.take_message(epoch{3}, 9, 1000));
    CHECK(writes.take_committed(1).request.sequence == 1);
    writes.send_again();
    CHECK(numbers_in(writes.take_message(epoch{4}, 9, 1000)) == std::vector<std::uint64_t>{2, 3});
}

TEST_CASE("write pipeline: a write can be committed before it is sent again", "[replica][writes]") {
    write_pipeline writes = unsent_writes(1);
    static_cast<void>(writes.take_committed(1));
    CHECK_FALSE(writes.has_unsent());
    CHECK(writes.empty());
    CHECK(writes.size() == 0);
}

TEST_CASE("write pipeline: its size follows each write", "[replica][writes]") {
    write_pipeline writes = unsent_writes(2);
    writes.resize(writes.next_unsent(), 100);
    CHECK(writes.size() == 100 + body_size);
    writes.forget_if([](const own_write& each) { return each.request.sequence == 1; });
    CHECK(writes.size() == body_size);
    CHECK(writes.count() == 1);
}

TEST_CASE("write pipeline: durable writes are noted up to a place", "[replica][writes]") {
    write_pipeline writes = unsent_writes(3);
    for (std::int64_t at = 11; at <= 13; ++at) {
        writes.next_unsent().at = zxid{at};
        writes.mark_sent();
    }
    writes.note_durable(zxid{12}, 5s);
    writes.note_durable(zxid{13}, 6s);
    CHECK(writes.take_committed(1).logged == time_point{5s});
    CHECK(writes.take_committed(2).logged == time_point{5s});
    CHECK(writes.take_committed(3).logged == time_point{6s});
}

TEST_CASE(
    "write pipeline: a write that its client gave up goes if no leader has it", "[replica][writes]"
) {
    write_pipeline writes = unsent_writes(2);
    writes.next_unsent().client = 5;

    writes.abandon(1);

    CHECK(writes.count() == 1);
    CHECK(writes.size() == body_size);
    writes.erase_abandoned();
    CHECK(numbers_in(writes.take_message(epoch{3}, 9, 1000)) == std::vector<std::uint64_t>{2});
}

TEST_CASE(
    "write pipeline: a write that a leader may have logged stays in its place", "[replica][writes]"
) {
    write_pipeline writes = unsent_writes(2);
    writes.next_unsent().client = 5;
    static_cast<void>(writes.take_message(epoch{3}, 9, 1000));
    writes.send_again();

    writes.abandon(1);

    CHECK(writes.count() == 2);
    CHECK(writes.take_committed(1).client == 0);
}
