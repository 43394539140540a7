#include "server/core/zab/history.hpp"
#include "server/daemon/takeover_guard.hpp"

#include <catch2/catch.hpp>

#include <cstdint>

namespace conclave {

TEST_CASE("takeover guard: only a history that began with the copy replaces it", "[daemon]") {
    const auto fifth_of = [](std::uint64_t number) {
        return zxid{epoch{static_cast<std::uint32_t>(number)}, 5};
    };
    const std::uint64_t epoch_count = GENERATE(std::uint64_t{2}, zab::history::epochs_kept);
    zab::base_state snapshot;
    for (std::uint64_t each = 0; each < epoch_count; ++each) {
        snapshot.epochs.emplace_back().at = fifth_of(10 + each);
    }
    CHECK(may_continue_copy(snapshot, fifth_of(10)));
    CHECK_FALSE(may_continue_copy(snapshot, zxid{fifth_of(10).value + 1}));
    CHECK_FALSE(may_continue_copy(snapshot, fifth_of(3)));
}

} // namespace conclave
