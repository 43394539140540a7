/// etcd's service Maintenance: alarms, hashes, snapshots, the transfer of leadership.
#pragma once

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/key_reads.hpp"
#include "server/core/replica/host.hpp"

#include <deque>
#include <functional>
#include <set>

namespace conclave::etcd {

using replica::time_point;

class key_calls;
class service;

/// Owner: `key_calls`; core thread only.
class maintenance_calls {
public:
    /// All must outlive this.
    maintenance_calls(
        const kv::state& keys,
        replica::host& host,
        service& owner,
        key_calls& calls,
        key_reads& reads,
        std::vector<kv::call_output>& output
    )
        : keys_(keys), host_(host), owner_(owner), calls_(calls), reads_(reads), output_(output) {}

    [[nodiscard]] static bool prefers_barrier(const kv::call& what);
    void begin_maintenance_call(const kv::call& what);
    /// Assigns the next checkpoint to the Defragment calls that wait for nothing else.
    /// @return false if there are none
    [[nodiscard]] bool try_assign_checkpoint();
    /// True if there are such calls.
    [[nodiscard]] bool awaits_checkpoint() const;
    void forget_operation(kv::call_id gone);
    void on_checkpoint(bool succeeded);
    [[nodiscard]] std::vector<kv::alarm_member> alarms() const;
    /// True if the request of an order `set_alarm` ends a NOSPACE that no client has raised.
    [[nodiscard]] bool disarms_quota_alarm(bytes_view request) const;
    /// The entry is applied that ends the alarm about the quota for this call.
    void answer_disarming(kv::call_id to, bool had_alarm);
    void answer_leader_moves();

    /// The Snapshot calls that were admitted since the last time. They get no output from here.
    [[nodiscard]] std::vector<kv::call_id> take_snapshot_calls() {
        return std::exchange(snapshot_calls_, {});
    }

    /// The checkpoint that ends next leaves the shrinking of its file to further ones.
    void note_unfinished_shrinking() { is_shrinking_unfinished_ = true; }

    /// The only copy of the data is damaged. The server lists the alarm CORRUPT until it restarts,
    /// but refuses nothing because of it.
    void note_damage() { has_damage_ = true; }

    [[nodiscard]] bool has_damage() const { return has_damage_; }

    /// Health checks ask `source` for `kv::probe_response::obstacle`.
    void set_obstacle_source(std::function<bytes_view(replica::instant)> source) {
        obstacle_source_ = std::move(source);
    }

    [[nodiscard]] bool has_defragmentation() const { return !awaiting_checkpoint_.empty(); }

private:
    struct defragmentation {
        std::set<kv::call_id> calls;           ///< it continues without them, as in etcd
        zxid after;                            ///< the last entry that was applied at its arrival
        std::optional<std::int64_t> compacted; ///< once the orders up to there are finished
    };

    [[nodiscard]] std::vector<kv::alarm_member> enforced_alarms() const;
    void answer_probe(kv::call_id to);
    void begin_alarm_call(const kv::call& what);
    void move_leader(const kv::call& what);

    const kv::state& keys_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    service& owner_;
    key_calls& calls_;
    key_reads& reads_;
    std::vector<kv::call_output>& output_;
    std::map<kv::call_id, server_id> awaiting_leader_; ///< MoveLeader, with its target
    bool is_shrinking_unfinished_ = false;
    bool has_damage_ = false;
    std::function<bytes_view(replica::instant)> obstacle_source_;
    std::deque<defragmentation> awaiting_checkpoint_;
    std::vector<defragmentation> in_checkpoint_;
    std::vector<kv::call_id> snapshot_calls_;
};

} // namespace conclave::etcd
