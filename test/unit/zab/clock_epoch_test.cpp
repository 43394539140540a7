#include "server/core/zab/clock_epoch.hpp"
#include "server/core/zab/core_settings.hpp"

#include <catch2/catch.hpp>

#include <limits>

namespace conclave::zab {

namespace {

constexpr std::int64_t ms_at(std::int64_t seconds_since_2024) {
    return (1'704'067'200 + seconds_since_2024) * 1000;
}

} // namespace

TEST_CASE("clock epoch: it counts seconds for fifty years and leaves epochs", "[zab][restore]") {
    constexpr std::uint32_t fifty_years = 50U * 366 * 86400;
    CHECK(epoch_at(0) == epoch{});
    CHECK(epoch_at(ms_at(fifty_years) + 999) == epoch{fifty_years});
    constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
    CHECK(epoch_max - epoch_after_restore(epoch{epoch_max}, ms_at(1), never).value > 1U << 27U);
}

TEST_CASE("clock epoch: restores of restored data use up no epochs", "[zab][restore]") {
    epoch reached{5};
    std::int64_t second = 1000;
    for (int count = 0; count < 10'000; ++count, second += 10) {
        const epoch floor = epoch_after_restore(reached, ms_at(second - 5), ms_at(second));
        REQUIRE(floor.value == second);
        reached = epoch{floor.value + 2};
    }
}

TEST_CASE("clock epoch: data that are ahead of the clock stay ahead of it", "[zab][restore]") {
    CHECK(epoch_after_restore(epoch{9000}, ms_at(1000), ms_at(1060)) == epoch{9060});
    CHECK(epoch_after_restore(epoch{9000}, ms_at(1000), ms_at(1070)) == epoch{9070});
}

TEST_CASE("clock epoch: an election waits only for the next seconds", "[zab][restore]") {
    CHECK_FALSE(is_just_ahead_of_clock(epoch{1000}, ms_at(1000)));
    CHECK(is_just_ahead_of_clock(epoch{1001}, ms_at(1000)));
    CHECK(is_just_ahead_of_clock(epoch{1003}, ms_at(1000)));
    CHECK_FALSE(is_just_ahead_of_clock(epoch{1004}, ms_at(1000)));
    CHECK_FALSE(is_just_ahead_of_clock(epoch{1}, 0));
}

} // namespace conclave::zab
