/// The faults of the liveness mode, which do not end while progress is required (zab 7.5).
#pragma once

#include "test/simulation/ensemble/random.hpp"

#include <array>
#include <string_view>

namespace conclave::ensemble {

enum class lasting_fault : std::uint8_t {
    dead,
    hung_log,
    slow_log,
    hung_checkpoint,
    full_disk,
    full_log,
    corrupt_checkpoint,
    one_way_links,
    missing_links,
    lossy_links,
    slow_links,
    slow_catch_up,
    starved,
};

inline constexpr auto lasting_fault_names = std::to_array<std::string_view>(
    {"dead",
     "hung log",
     "slow log",
     "hung checkpoint",
     "full disk",
     "full log",
     "corrupt checkpoint",
     "one-way links",
     "missing links",
     "lossy links",
     "slow links",
     "slow catch-up",
     "starved"}
);

inline constexpr std::size_t lasting_fault_count = lasting_fault_names.size();

/// The effects on one machine, which outlast its restarts.
struct machine_faults {
    bool is_dead = false;
    bool is_log_hung = false;
    bool is_checkpoint_hung = false;
    bool is_full = false;
    bool is_starved = false;
    nanoseconds sync_takes{};
    nanoseconds byte_takes{}; ///< on each of its links
    double loss = 0;          ///< per frame, which TCP then sends again after a timeout
};

} // namespace conclave::ensemble
