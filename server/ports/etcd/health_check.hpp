/// Answers /health, /livez and /readyz, which load balancers and orchestrators ask.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

/// The replica's report about itself.
struct health {
    std::vector<kv::alarm_type> alarms;
    kv::error reading = kv::error::none; ///< the outcome of a read of one key
    std::optional<bool> is_learner{};    ///< known only where the path asks for it
    /// See `kv::probe_response`. It is empty for liveness checks, because a restart would not help.
    bytes obstacle{};
};

struct health_answer {
    bool is_good = false;
    bytes text;
};

/// Makes the answer of one path.
using health_report = health_answer (*)(const health& found, const request_head& request);

/// @return null if `path` asks for no health
[[nodiscard]] health_report find_health_report(bytes_view path);

/// Asks the replica for its alarms and for a key. The read needs a leader and a quorum, except on
/// /livez and with "?serializable=true": then the server alone is checked.
class health_check final : public web_exchange {
public:
    health_check(
        std::uint32_t stream,
        request_head request,
        const web_settings& settings,
        health_report report,
        session_requests& into
    );

    void deliver(kv::call_output what, session_requests& into) override;

private:
    [[nodiscard]] std::uint32_t alarm_stream() const { return stream() - 1; }

    request_head request_;
    health_report report_;
    health found_;
    bool is_local_ = false; ///< the other members do not count
};

} // namespace conclave::etcd
