#include "server/ports/admin/view/core_gate.hpp"
#include "test/support/memory_tables.hpp"

#include <catch2/catch.hpp>

#include <deque>

using namespace conclave;
using namespace conclave::admin;

namespace {

/// Counts up, a number at a time.
struct counting {
    int number = 0;

    bool step(server_view&, replica::instant) { return ++number == 3; }
};

} // namespace

TEST_CASE("core gate: few slices are on their way, whoever asks for listings", "[admin]") {
    test::memory_tables tables;
    core::server server{{}, tables};
    server_view view{server, {}};
    std::deque<core_gate::question> asked;
    core_gate gate{
        [&](core_gate::question question) { asked.push_back(std::move(question)); },
        [](const std::function<void()>& what) {
            what();
        }};
    std::vector<int> done;
    for (int listing = 0; listing < 5; ++listing) {
        gate.ask_in_slices(counting{}, &counting::step, [&, listing](const counting& at) {
            CHECK(at.number == 3);
            done.push_back(listing);
        });
    }
    int count = 0;
    for (; !asked.empty(); ++count) {
        REQUIRE(asked.size() <= 2);
        const auto next = std::move(asked.front());
        asked.pop_front();
        next(view, {});
    }
    CHECK(count == 15);
    CHECK(done == std::vector<int>{0, 1, 2, 3, 4}); // they take turns

    SECTION("and more may be asked when they are answered") {
        gate.ask_in_slices(counting{}, &counting::step, [&](const counting&) {
            gate.ask_in_slices(counting{}, &counting::step, [&](const counting&) {
                done.push_back(6);
            });
        });
        for (; !asked.empty(); asked.pop_front()) {
            asked.front()(view, {});
        }
        CHECK(done.back() == 6);
    }
}

TEST_CASE("core gate: a question that throws releases its request", "[admin]") {
    test::memory_tables tables;
    core::server server{{}, tables};
    server_view view{server, {}};
    core_gate gate{
        [&](const core_gate::question& question) { question(view, {}); },
        [](const std::function<void()>& what) {
            what();
        }};
    const auto answer_count = std::make_shared<int>(0);
    const auto count_answer = [&answer_count] {
        return [held = answer_count](const auto& /*told*/) {
            ++*held;
        };
    };
    const auto fail = [](auto&&... /*arguments*/) -> bool {
        throw std::out_of_range{"no such row"};
    };

    gate.ask(fail, count_answer());
    for (int listing = 0; listing < 5; ++listing) {
        gate.ask_in_slices(counting{}, fail, count_answer());
    }
    CHECK(*answer_count == 0);
    CHECK(answer_count.use_count() == 1);

    SECTION("and later listings get their turn") {
        gate.ask_in_slices(counting{}, &counting::step, count_answer());
        CHECK(*answer_count == 1);
    }
    SECTION("but a command that throws ends the core") {
        CHECK_THROWS_AS(gate.command(fail, count_answer()), std::out_of_range);
    }
}
