/// Tells the log why there is no leader.
#pragma once

#include "server/ports/admin/api/leadership.hpp"

#include <chrono>

namespace conclave::admin {

/// Logs a warning once there has been no leader for `patience`, and again when the reasons change
/// or an interval has passed. An election that takes its normal time is not worth a line. Core
/// thread only.
class leadership_log {
public:
    static constexpr std::chrono::seconds patience{10};
    static constexpr std::chrono::seconds interval{60};

    /// To be called now and then.
    void look(const leadership_facts& facts);

private:
    std::vector<bytes> reasons_;
    std::int64_t due_ms_ = patience / std::chrono::milliseconds{1}; ///< of time without a leader
};

} // namespace conclave::admin
