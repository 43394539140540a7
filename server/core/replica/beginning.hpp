/// Describes the first election of an ensemble, so that an operator can tell two ensembles apart.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::replica {

/// All zero: there was no election yet, or an earlier release has not recorded it.
struct beginning {
    std::int64_t wall_ms{};
    epoch first_epoch{};
    bool had_data{}; ///< from an import, a restore or an earlier ensemble

    static void fields(auto& archive, auto& record) {
        archive(record.wall_ms, record.first_epoch, record.had_data);
    }

    friend bool operator==(const beginning&, const beginning&) = default;
};

} // namespace conclave::replica
