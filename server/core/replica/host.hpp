/// The port by which a service reaches the replica.
#pragma once

#include "server/core/replica/admission.hpp"
#include "server/core/replica/applied_history.hpp"
#include "server/core/replica/audit_event.hpp"
#include "server/core/replica/availability.hpp"
#include "server/core/replica/barrier_table.hpp"
#include "server/core/replica/expiry_delay.hpp"
#include "server/core/replica/load_profile.hpp"
#include "server/core/replica/service.hpp"
#include "server/core/replica/settings.hpp"
#include "server/core/replica/turn_schedule.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <memory>
#include <optional>

namespace conclave::replica {

/// The part that a server has in its ensemble at a moment.
struct ensemble_place {
    bool has_started = false; ///< false while the log is replayed
    bool has_served = false;  ///< since its start
    bool is_stopped = false;  ///< it takes part in nothing until it restarts
    bool is_leading = false;
    bool is_following = false;
    bool is_alone = false; ///< standalone
    bool is_new = false;   ///< see `catch_up::is_new`
    server_id leader;
    epoch current;
    epoch promised; ///< the newest vote on disk; it does not fall at a restart
    zxid newest;    ///< the last entry of its log
    std::optional<time_point> leaderless_since;
    availability available{};

    [[nodiscard]] bool is_serving() const { return is_leading || is_following; }
};

/// The tenant that a service works for.
struct tenancy {
    tenant_id id{};
    bytes name{};      ///< empty: `default`
    bytes log_field{}; ///< " tenant=NAME" for lines of the log; empty for `default`

    [[nodiscard]] bool is_default() const { return id == tenant_id{}; }
};

/// Port: implemented by `service_port`, by the host of each further tenant, and by a fake in tests.
/// Returned references stay valid and current as long as the host lives. While the log is replayed,
/// only the facts, `request_checkpoint`, `require_version` and `audit` may be used. Core thread
/// only.
class host {
public:
    virtual ~host() = default;

    // ---- inputs of the service's clients ----

    /// Writes are sent, and barriers completed, at the end of the batch.
    virtual void begin_input(instant now) = 0;

    // ---- facts ----

    [[nodiscard]] virtual const settings& configured() const = 0;
    [[nodiscard]] virtual const instant& time_of_input() const = 0;
    [[nodiscard]] virtual const applied_history& history() const = 0;
    [[nodiscard]] virtual const expiry_delay& expiry() const = 0;
    [[nodiscard]] virtual ensemble_place place() const = 0;

    [[nodiscard]] virtual const tenancy& tenant() const {
        static const tenancy of_default;
        return of_default;
    }

    /// Signs the passwords of sessions and the tokens of users. Nothing before the first epoch.
    [[nodiscard]] virtual std::optional<secret> password_key() const {
        return history().password_key();
    }

    // ---- the share of each client ----

    [[nodiscard]] virtual turn_schedule& turns() = 0;
    [[nodiscard]] virtual load_profile& profile() = 0;

    // ---- writes ----

    /// Passes a write of a client on to the leader, which may be this server. Its outcome comes by
    /// `service::apply`. @return its sequence number
    virtual std::uint64_t submit(own_write&& write, bytes_view body) = 0;

    /// See `write_pipeline::abandon`.
    virtual void abandon(std::uint64_t sequence) = 0;

    /// Only within `service::before_resending`.
    virtual void
    forget_writes(const service& owner, function_ref<bool(const own_write&)> is_unwanted) = 0;

    /// Only within `service::prepare`.
    virtual zxid propose(const write_request& asked, bytes entry) = 0;

    /// True if this server leads, and has room for proposals that no client has asked for.
    [[nodiscard]] virtual bool may_propose() const = 0;

    /// Proposes an entry that no client has asked for. It comes back like one of another server.
    /// Precondition: `may_propose` has held in this tick or input; or within `service::prepare`.
    virtual zxid propose_own(bytes entry) = 0;

    /// Own writes that are not applied yet.
    [[nodiscard]] virtual std::size_t write_count() const = 0;

    /// A number above those of all writes and barriers so far.
    [[nodiscard]] virtual std::uint64_t draw_sequence() = 0;

    /// The result comes by `service::on_barrier`. @return its token, which is a sequence number
    virtual std::uint64_t request_barrier(barrier_request what) = 0;

    /// An entry that `service::unfinished` has named is finished.
    virtual void on_entry_finished(const service& by) = 0;

    /// The unfinished entries of that service will never be finished.
    virtual void on_entries_dropped(const service& /*by*/) {}

    // ---- room in memory and on the disk ----

    [[nodiscard]] virtual const admission& room() const = 0;

    [[nodiscard]] virtual bool is_checkpoint_running() const = 0;
    virtual void request_checkpoint() = 0;

    /// Asks for a checkpoint that returns free space to the file system, even if nothing has
    /// changed. Precondition: an entry is applied.
    virtual void request_shrinking() = 0;

    // ---- members ----

    /// The membership of the newest log entry, committed or not.
    [[nodiscard]] virtual const zab::membership_state& members() const = 0;

    /// Of the protocol between servers. Nothing if there is no link to the member.
    [[nodiscard]] virtual std::optional<std::uint16_t> version_of(server_id member) const = 0;

    /// Servers of an earlier version get no new link from now on, also after a restart.
    virtual void require_version(std::uint16_t version) = 0;

    [[nodiscard]] virtual bool is_caught_up(server_id follower) const = 0;

    /// False while another change is under way.
    [[nodiscard]] virtual bool can_change_members() const = 0;

    /// `next` with the storages that are known. Nothing if no quorum of it follows this leader.
    [[nodiscard]] virtual std::optional<zab::membership> with_quorum(zab::membership next
    ) const = 0;

    /// Lets the new servers of a permitted reconfiguration catch up.
    /// @return true while the reconfiguration should wait for them
    [[nodiscard]] virtual bool invite(const zab::membership& wanted) = 0;

    /// Only within `service::prepare`. The outcome comes by `service::on_members_changed`.
    virtual void propose_members(const write_request& asked, zab::membership next) = 0;

    /// Begins to transfer the leadership. @return false if that is not possible now
    [[nodiscard]] virtual bool begin_hand_over(server_id to) = 0;

    // ---- outputs ----

    /// `frame`: of `encode_message`. It is lost if there is no link.
    virtual void send(server_id to, bytes frame) = 0;

    virtual void audit(audit_event what) = 0;

    // ---- derived from the above ----

    /// True if a client may submit a write of that size now. Overload does not stop a client that
    /// sends one small write at a time.
    [[nodiscard]] bool takes_write(const service& of, const account& by, std::size_t size) {
        const time_point now = time_of_input().monotonic;
        const bool is_light = by.write_size == 0 && size <= turn_schedule::small_write_size_max;
        const std::size_t load = room().load_of(tenant().id);
        const bool is_first = tenant().is_default() ? !room().may_have_write_of(of) : load == 0;
        const work small = is_first ? work::first_write : work::small_write;
        const bool must_wait = turns().has_enough_in_flight(by, now) ||
                               turns().has_tenant_enough(load, is_light) ||
                               turn_schedule::is_paused(by, now) ||
                               !room().accepts(is_light ? small : work::bulk_write);
        if (must_wait) {
            turns().note_held_back(now);
        }
        return !must_wait;
    }

    /// A member that is away counts with the version that it has shown last. If it returns with an
    /// earlier one than the state needs, the others refuse its link (`require_version`).
    [[nodiscard]] std::optional<server_id> find_member_before(std::uint16_t version) const {
        for (const server_id each : members().servers()) {
            if (version_of(each).value_or(history().versions().of(each)) < version) {
                return each;
            }
        }
        return std::nullopt;
    }
};

} // namespace conclave::replica
