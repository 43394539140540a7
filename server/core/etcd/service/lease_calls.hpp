/// The calls about leases: their way to the leader, its answers, and the expiry.
#pragma once

#include "server/core/etcd/service/auto_compaction.hpp"
#include "server/core/etcd/service/key_reads.hpp"
#include "server/core/etcd/service/leases/lease_questions.hpp"
#include "server/core/etcd/service/leases/lease_registry.hpp"
#include "server/core/replica/host.hpp"

#include <conclave/rate_limited_log.hpp>

#include <deque>
#include <set>

namespace conclave::etcd {

using replica::time_point;

class key_calls;
class service;

/// Owner: `key_calls`; core thread only.
class lease_calls {
public:
    /// All must outlive this. Leases that exist live for their full time.
    lease_calls(
        const kv::state& keys,
        const key_settings& configured,
        replica::host& host,
        service& owner,
        key_calls& calls,
        key_reads& reads,
        std::vector<kv::call_output>& output
    )
        : keys_(keys)
        , host_(host)
        , owner_(owner)
        , calls_(calls)
        , reads_(reads)
        , output_(output)
        , leases_(configured.lease_checkpoint_interval)
        , compaction_(configured) {
        keys_.for_each_lease([&](const kv::granted_lease& each) { leases_.open(each, {}); });
    }

    [[nodiscard]] kv::error renew_lease(kv::call_id from, bytes_view message);
    void ask_time_to_live(const kv::call& what);
    void list_leases(const kv::call& what);
    void ask_about_leases(time_point now);
    void on_lease_answers(const lease_answers_message& what);
    void take_late_answers();
    void on_lease_questions(server_id from, const lease_questions_message& what, time_point now);
    /// The barrier of these questions is confirmed, and this server leads.
    void answer_renewals_early(std::uint64_t token, bool others_wait, time_point now);
    /// The leader's part: revokes leases that have expired, logs checkpoints of idle ones, and
    /// compacts if that is configured.
    void propose_due(const replica::expiry_delay& by, time_point now);
    /// When `propose_due` has something to do.
    [[nodiscard]] std::optional<time_point> next_proposal(const replica::expiry_delay& by) const;
    [[nodiscard]] bytes with_lease_id(bytes_view request);
    [[nodiscard]] std::int64_t draw_lease_id();
    /// To be called with the result of each order.
    void follow(const kv::outcome& result, time_point now);
    /// To be called for each order `lease_checkpoint`, which was logged in the epoch `in`.
    void on_checkpoints(bytes_view request, epoch in);
    void restart(epoch begun, time_point now);
    /// @return false if no question needs one
    [[nodiscard]] bool try_request_barrier();

    /// The link to the leader was broken: messages may be lost.
    void ask_again() { questions_.send_again(); }

    void sample_revision(time_point now) { compaction_.sample(keys_.revision(), now); }

    void set_compaction(const key_settings& configured) {
        compaction_ = auto_compaction{configured};
    }

    [[nodiscard]] bool is_waiting() const {
        return !late_answers_.empty() || leases_.has_unasked();
    }

    void mark_closing(kv::lease_id which) { leases_.mark_closing(which); }

    [[nodiscard]] const lease_registry& leases() const { return leases_; }

    /// Their barrier is reached.
    void answer_questions(std::uint64_t token, time_point now) {
        send_answers(leases_.answer(token, now));
    }

    void forget_questions(kv::call_id gone) { questions_.forget(gone); }

private:
    void propose_checkpoints(time_point now);
    void answer_about(const lease_questions::question& asked, const lease_answer& answered);
    void send_answers(std::vector<lease_registry::addressed_answers> all);
    void send_answers(std::vector<lease_registry::addressed_answers> all, zxid at);

    const kv::state& keys_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    service& owner_;
    key_calls& calls_;
    key_reads& reads_;
    std::vector<kv::call_output>& output_;
    lease_registry leases_;
    rate_limited_log expiries_ = rate_limited_log::for_routine("leases expired");
    lease_questions questions_{server_.boot};
    std::deque<lease_answers_message> late_answers_; ///< ahead of what is applied here
    std::uint64_t drawn_lease_count_ = 0;
    auto_compaction compaction_;
};

} // namespace conclave::etcd
