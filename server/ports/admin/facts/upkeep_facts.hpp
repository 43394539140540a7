/// Facts about the recurring tasks of an operator: backups and certificate renewals.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace conclave::admin {

/// Times are in seconds since 1970.
struct upkeep_facts {
    struct certificates {
        std::string listener;
        std::int64_t leaf_expiry_s = 0;
        std::optional<std::int64_t> authority_expiry_s;
    };

    std::optional<std::int64_t> last_backup_s{};
    std::vector<certificates> listeners{};
};

} // namespace conclave::admin
