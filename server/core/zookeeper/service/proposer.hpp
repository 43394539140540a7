/// The leader's part: makes transactions of writes, and removes nodes whose time is over.
#pragma once

#include "server/core/zookeeper/service/service_context.hpp"
#include "server/core/zookeeper/service/write_notes.hpp"

#include <functional>

namespace conclave::zookeeper {

class request_statistics;
class session_keeper;

/// Owner: the service; core thread only.
class proposer : private service_context {
public:
    proposer(
        const service_context& shared,
        request_statistics& statistics,
        session_keeper& keeper,
        std::function<bool()> are_keys_closed
    )
        : service_context(shared)
        , statistics_(statistics)
        , keeper_(keeper)
        , preparation_(nodes(), settings_.preparation, std::move(are_keys_closed)) {}

    [[nodiscard]] bool prepare(const replica::write_request& asked);
    void cancel_preparation();
    void forget_proposals();
    void start_reaping();
    void release_pending();
    void reap_if_due();
    [[nodiscard]] std::int64_t steady_wall_ms() const;
    [[nodiscard]] bool changes_members(const replica::forwarded_request& request) const;
    [[nodiscard]] bool awaits_newcomers(const replica::forwarded_request& request) const;
    [[nodiscard]] bool lets_anyone_reconfigure() const;

    [[nodiscard]] bool has_to_release() const { return has_to_release_; }

    [[nodiscard]] time_point reap_due() const { return reap_due_; }

private:
    [[nodiscard]] std::optional<prepared_write>
    prepare_transaction(const replica::write_request& asked);
    void propose(const replica::write_request& asked, prepared_write prepared);
    [[nodiscard]] result<zab::membership> check_reconfig(const replica::write_request& asked);

    request_statistics& statistics_;
    session_keeper& keeper_;
    tree::preparation preparation_;
    std::optional<long_preparation> preparing_;
    bool has_to_release_ = false; ///< `preparation_` holds nodes of applied entries
    time_point reap_due_{};
    std::size_t reaped_count_ = 0; ///< since that was due
    rate_limited_log removals_ = rate_limited_log::for_routine("containers or TTL nodes removed");
    instant started_;
};

} // namespace conclave::zookeeper
