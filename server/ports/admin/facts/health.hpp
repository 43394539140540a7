/// The health of a server and its ensemble, as `health_of` determines it. Probes, metrics, the
/// shell, the console and systemd's status only present this value.
#pragma once

#include <conclave/types.hpp>

#include <algorithm>
#include <vector>

namespace conclave::admin {

enum class health_level {
    ok,
    degraded, ///< clients are served, and something should be repaired
    failing,  ///< there is no leader, or this server cannot serve
};

[[nodiscard]] constexpr bytes_view name_of(health_level level) {
    return level == health_level::ok         ? "ok"
           : level == health_level::degraded ? "degraded"
                                             : "failing";
}

/// The consequence of a finding for probes. All but `warning` fail /readyz of the admin endpoint.
enum class probe_effect {
    warning,
    not_ready,      ///< etcd's probes find out by their own read whether etcd clients are affected
    out_of_service, ///< etcd's readiness probes fail even if their read succeeds
    not_live,       ///< like `not_ready`, and /livez of the admin endpoint fails too
};

struct finding {
    bytes_view reason; ///< a constant for programs, such as "slow_disk"
    bytes detail;      ///< a sentence without a period
    probe_effect effect = probe_effect::warning;
    server_id server{}; ///< set in those findings about one member that all members report
};

struct ensemble_health {
    health_level level{};
    bytes answer; ///< a sentence without a period
    std::size_t failures_survived = 0;
    std::vector<finding> findings{};
    std::vector<server_id> out_of_sync{}; ///< witnesses, and members that do not acknowledge writes

    [[nodiscard]] bool is_ready() const {
        return std::ranges::all_of(findings, [](const finding& each) {
            return each.effect == probe_effect::warning;
        });
    }

    /// Returns null if no finding has that effect.
    [[nodiscard]] const finding* first_with(probe_effect effect) const {
        const auto found = std::ranges::find(findings, effect, &finding::effect);
        return found == findings.end() ? nullptr : &*found;
    }

    /// Returns the sentences about slow, stalled or full disks and slow links of all members.
    [[nodiscard]] std::vector<bytes> member_problems() const {
        std::vector<bytes> found;
        for (const finding& each : findings) {
            if (each.server != server_id{}) {
                found.push_back(each.detail);
            }
        }
        return found;
    }
};

} // namespace conclave::admin
