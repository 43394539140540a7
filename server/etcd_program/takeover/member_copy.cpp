#include "server/etcd_program/takeover/member_copy.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/etcd_program/first_members.hpp"
#include "server/etcd_program/joining.hpp"
#include "server/etcd_program/takeover/client_settings.hpp"
#include "server/etcd_program/takeover/member_checks.hpp"
#include "server/etcd_program/takeover/switch_marks.hpp"
#include "server/etcd_program/unauthenticated_calls.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/first_epoch.hpp"
#include "server/tools/from_etcd/following_copy.hpp"
#include "server/tools/from_etcd/log_replay.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/preflight/free_space.hpp"
#include "server/tools/preflight/progress_log.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <limits>
#include <thread>

namespace conclave::as_etcd {

namespace {

using namespace std::chrono_literals;

/// A check has failed. The text contains the remedy.
struct not_ready : std::runtime_error {
    using std::runtime_error::runtime_error;
};

class member_copy {
public:
    explicit member_copy(takeover_context& in) : in_(in) { directory_.keep_space_free(); }

    void run() {
        for (;; std::this_thread::sleep_for(500ms)) {
            try {
                source_.connect();
                static_cast<void>(fence_.look(source_));
                require_switchable();
                copy_.resume();
                do {
                    await_request();
                } while (!try_to_seal());
                return;
            } catch (const migration::call_failure& failed) {
                report(log_level::warning, "not ready for the switch: " + explain(failed));
            } catch (const not_ready& failed) {
                report(
                    log_level::warning, std::string{"not ready for the switch: "} + failed.what()
                );
            }
        }
    }

private:
    using clock = std::chrono::steady_clock;

    void report(log_level level, const std::string& line) {
        if (line != std::exchange(last_report_, line)) {
            log(level, "{}", line);
            notify_systemd("STATUS=" + line);
        }
    }

    void follow_for(std::chrono::milliseconds time) {
        for (const auto end = clock::now() + time; clock::now() < end;) {
            copy_.step(std::min(time, 50ms));
        }
    }

    /// Also learns the members.
    void require_switchable(bool is_switch_wanted = false) {
        const migration::member_status status = source_.status();
        members_ = source_.members();
        const auto own = std::ranges::find(members_, owner_.member_id, &migration::etcd_member::id);
        place_ = static_cast<std::size_t>(own - members_.begin());
        if (own == members_.end() || status.member_id != owner_.member_id ||
            source_.cluster_id() != owner_.cluster_id) {
            fail(
                {{failure::other_member,
                  fmt::format(
                      "{} is not the member in {}; correct --advertise-client-urls",
                      source_.url(),
                      in_.old.folder().string()
                  )}}
            );
        }
        if (const std::string objection = objection_to_cluster(members_, status);
            !objection.empty()) {
            throw migration::call_failure{kv::grpc_code::failed_precondition, objection};
        }
        if (!copy_.needs_snapshot() && !preflight::lack_of_space(in_.files.path()).empty()) {
            log(log_level::warning, "discarding the copy, because etcd needs the disk space");
            copy_.discard();
            throw not_ready{"the disk is too full"};
        }
        if (const std::vector<failed_check> failed =
                checks_.run({members_, status, !copy_.needs_snapshot(), is_switch_wanted});
            !failed.empty()) {
            fail(failed);
        }
        check_owner(in_.flags, make_record(), in_.old.folder());
        check_schemes(in_.flags, make_record());
    }

    /// Tells a waiting command which checks have failed.
    [[noreturn]] void fail(const std::vector<failed_check>& failed) {
        if (place_ < members_.size() && source_.cluster_id() == owner_.cluster_id &&
            is_requested()) {
            for (const failed_check& each : failed) {
                if (each.subject) {
                    const note kind =
                        each.kind == failure::other_flags ? note::other_flag : note::failed_peer;
                    source_.hold_lease(lease_of(kind, place_, *each.subject), 8s);
                }
                source_.hold_lease(lease_of(each.kind, place_), 8s);
            }
            source_.end_lease(lease_of(switch_lease::preparing, place_));
        }
        std::string details;
        for (const failed_check& each : failed) {
            details += (details.empty() ? "" : ". ") + each.details;
        }
        throw not_ready{details};
    }

    [[nodiscard]] member_record make_record() const {
        std::vector<first_member> all;
        all.reserve(members_.size());
        for (const migration::listed_member& each : members_) {
            all.push_back({{owner_.cluster_id, each.id, each.name, each.peer_urls}});
        }
        return record_of(std::move(all), owner_.member_id);
    }

    void await_request() {
        if (unfinished_preparation_count_ >= 3) { // the command gives up on a silent copy
            source_.end_lease(lease_of(switch_lease::preparing, place_));
            unfinished_preparation_count_ = 0;
            follow_for(15s);
        }
        copy_.catch_up();
        for (;; follow_for(500ms)) {
            require_switchable();
            report(log_level::info, "ready for the switch");
            if (fence_.look(source_) == fence_state::absent && is_requested()) {
                return;
            }
        }
    }

    [[nodiscard]] bool is_requested() { return source_.has_lease(lease_of(switch_lease::request)); }

    /// Everything that takes long happens before the fence.
    /// @return false if the command has ended, the fence was lifted, or the preparation is outdated
    [[nodiscard]] bool try_to_seal() {
        report(log_level::info, "preparing the switch: loading users and leases");
        require_switchable(/*is_switch_wanted=*/true);
        ++unfinished_preparation_count_;
        const migration::mapped_file file = download_snapshot();
        const migration::etcd_database database{file.content()};
        leases_ = database.leases();
        source_.connect(); // the token may have expired
        try_users(database);
        note_unauthenticated_calls(database);
        copy_.catch_up();
        copy_.compare_key_counts();
        const std::optional<clock::time_point> last_unfenced = await_fence();
        unfinished_preparation_count_ = 0;
        if (!last_unfenced) {
            return false;
        }
        report(log_level::info, "etcd is fenced: completing the copy");
        // A copy whose tail began later may not see this change, and would switch alone.
        if (const std::string change = change_since_preparation(); !change.empty()) {
            log(log_level::warning, "not switching: {}", change);
            lift_fence(source_);
            return false;
        }
        forget_leases_granted_again();
        copy_newest();
        const std::uint32_t digest = seal(database, source_.status());
        try {
            if (clock::now() - *last_unfenced < vote_time_max) {
                source_.set_alarm(vote_of(place_, digest), true);
            } else {
                log(log_level::warning,
                    "the copy was completed too late to vote; check the load and the disk");
            }
        } catch (const migration::call_failure& failed) { // the vote may count all the same
            log(log_level::warning, "{}", failed.what());
        }
        return true;
    }

    /// Names an entry of etcd's log that rules out a switch with this preparation, if there is one.
    [[nodiscard]] std::string change_since_preparation() {
        static_cast<void>(in_.tail->advance());
        const std::string change = change_despite_fence(in_.tail->log(), in_.tail->applied_index());
        return change == log_without_fence ? "" : change;
    }

    /// The members and the snapshot have all changes up to the beginning of the tail.
    [[nodiscard]] migration::mapped_file download_snapshot() {
        clock::time_point renewal_due;
        const auto keep_up = [&] {
            if (clock::now() >= renewal_due) {
                source_.hold_lease(lease_of(switch_lease::preparing, place_), 60s);
                renewal_due = clock::now() + 1s;
            }
            copy_.receive({});
        };
        keep_up();
        in_.tail.emplace(in_.old.log_directory(), source_.status().applied_index);
        require_switchable();
        const preflight::progress_log shown;
        try {
            return connect_to_first_member().download(snapshot_path_, keep_up);
        } catch (const migration::call_failure& failed
        ) { // The command finds out whether it matters.
            log(log_level::info, "taking the users from this member, because {}", failed.what());
            return source_.download(snapshot_path_, keep_up);
        }
    }

    /// The real copy takes the users only after the fence, when it is too late for a refusal.
    /// For the same reason, the command compares the users of all copies beforehand.
    void try_users(const migration::etcd_database& database) {
        try {
            migration::new_directory trial{{in_.files.path() / "trial", {}}};
            database.copy_users(trial.keys());
            const std::int64_t loaded =
                lease_of(note::users, place_, trial.keys().state().digest().low);
            if (users_note_ != 0 && users_note_ != loaded) {
                source_.end_lease(users_note_);
            }
            users_note_ = loaded;
        } catch (const migration::refusal& problem) {
            checks_.remember({failure::users, problem.what()});
            fail({{failure::users, problem.what()}});
        }
    }

    void note_unauthenticated_calls(const migration::etcd_database& database) {
        std::vector<std::string_view> names;
        if (database.has_authentication() && source_.ignores_login_for("Cluster/MemberList")) {
            names.push_back(calls_of_older_etcd);
        }
        if (database.has_authentication() && source_.ignores_login_for("Maintenance/Status")) {
            names.emplace_back("Status");
        }
        in_.files.note_unauthenticated_calls(fmt::format("{}", fmt::join(names, ",")));
    }

    /// Up to etcd 3.4 each member salted the passwords by itself, and the copies must be equal.
    [[nodiscard]] migration::etcd_source connect_to_first_member() const {
        const migration::listed_member& wanted = members_.front();
        migration::source_settings settings = settings_for_own_member(in_.flags, in_.configured);
        std::string problems;
        for (const std::string& url : wanted.client_urls) {
            settings.urls = {url};
            try {
                migration::etcd_source first{settings};
                first.connect(); // reads linearizably
                // A loopback URL leads each copy to its own member.
                if (first.cluster_id() == owner_.cluster_id &&
                    first.status().member_id == wanted.id) {
                    return first;
                }
                problems += fmt::format("; {} leads to another member", text::printable(url));
            } catch (const migration::call_failure& failed) {
                problems += fmt::format("; {}", failed.what());
            }
        }
        throw migration::call_failure{
            kv::grpc_code::unavailable,
            fmt::format(
                "the copy cannot reach the member {} at its advertised client URLs{}",
                text::printable(wanted.name),
                problems
            )};
    }

    /// A client that chooses its ids may use one again, with another time to live.
    void forget_leases_granted_again() {
        for (const bytes& entry : in_.tail->log().requests()) {
            const std::optional<migration::logged_write> write = migration::write_in(entry);
            const auto grant = write && write->what == kv::method::lease_grant
                                   ? kv::decode<kv::lease_grant_request>(write->request)
                                   : std::nullopt;
            if (grant && leases_.contains(grant->id) && leases_.at(grant->id) != grant->ttl) {
                leases_.erase(grant->id);
            }
        }
    }

    void copy_newest() {
        copy_.catch_up();
        copy_.repeat_compaction();
        leases_ = source_.leases(leases_);
    }

    /// A new command must not rely on the checks of an earlier one. This copy may even have missed
    /// the whole fence of the earlier command.
    [[nodiscard]] bool is_still_prepared() {
        if (const std::string change = change_since_preparation(); !change.empty()) {
            log(log_level::info, "preparing again, because {}", change);
            return false;
        }
        require_switchable(/*is_switch_wanted=*/true);
        return true;
    }

    /// Returns a time before the fence. Returns nothing if the command has ended without a fence,
    /// or if the copy must prepare again.
    [[nodiscard]] std::optional<clock::time_point> await_fence() {
        std::optional<clock::time_point> last_unfenced;
        bool must_announce = false; // after the next look, because the first flush may take seconds
        bool has_announced = false;
        for (clock::time_point upkeep_due;; follow_for(5ms)) {
            const clock::time_point asked_at = clock::now();
            if (const fence_state state = fence_.look(source_); state != fence_state::absent) {
                return state == fence_state::open ? last_unfenced : std::nullopt;
            }
            last_unfenced = asked_at;
            if (std::exchange(must_announce, false)) {
                const std::int64_t ready = lease_of(switch_lease::ready, place_);
                source_.hold_lease(users_note_, 8s); // It must outlast the next lease.
                if (!std::exchange(has_announced, true)) {
                    source_.hold_lease(ready, 5s);
                } else if (!source_.renew_lease(ready)) { // Each command ends this lease first.
                    has_announced = false;
                    if (!is_still_prepared()) {
                        return std::nullopt;
                    }
                }
            } else if (asked_at >= upkeep_due) {
                if (!is_requested()) {
                    return std::nullopt;
                }
                copy_newest();
                directory_.flush();
                static_cast<void>(in_.tail->advance());
                must_announce = true;
                upkeep_due = clock::now() + 500ms;
            }
        }
    }

    /// Makes no call, because the copy could not continue to follow after a failure here.
    /// @return the digest of keys, leases, users and roles
    std::uint32_t
    seal(const migration::etcd_database& users, const migration::member_status& last) {
        // The last members of etcd may hold elections while the first ones stop.
        constexpr std::uint64_t spare_term_count = 1000;
        erase_switch_leases(leases_, members_.size());
        migration::key_copy& keys = directory_.keys();
        keys.add_leases(leases_);
        users.copy_users(keys);
        const std::uint64_t digest = keys.state().digest().low;
        const std::string content = directory_.finish(
            migration::secret_origin::first_leader,
            migration::epoch_after(last.term + spare_term_count, last.applied_index)
        );
        member_record record = make_record();
        record.imported.hash = digest | 1U; // 0 would let the flags decide who the members are
        in_.files.seal(record, in_.tail->applied_index());
        log(log_level::info,
            "the copy is complete: {}",
            fmt::join(text::split(content.substr(0, content.size() - 1), '\n'), "; "));
        return static_cast<std::uint32_t>(digest);
    }

    [[nodiscard]] migration::log_owner read_owner() const {
        migration::log_tail newest{
            in_.old.log_directory(), std::numeric_limits<std::int64_t>::max()};
        static_cast<void>(newest.advance());
        return newest.log().owner();
    }

    takeover_context& in_;
    migration::etcd_source& source_ = in_.source;
    const migration::log_owner owner_ = read_owner();
    const std::filesystem::path snapshot_path_ = in_.files.path() / "snapshot.db";
    migration::new_directory directory_{{in_.files.path(), {}}};
    migration::following_copy copy_{
        source_, directory_, snapshot_path_, [](const std::string& line) {
            log(log_level::debug, "{}", line);
        }};
    member_checks checks_{in_};
    fence_watch fence_;
    std::vector<migration::listed_member> members_;
    std::size_t place_ = 0; ///< of this one in `members_`
    migration::lease_times leases_;
    std::int64_t users_note_ = 0; ///< the lease that describes the users of the last preparation
    int unfinished_preparation_count_ = 0;
    std::string last_report_;
};

} // namespace

void copy_until_sealed(takeover_context& in) {
    log(log_level::info, "following etcd: loading a snapshot into {}", in.files.path().string());
    in.files.discard();
    member_copy{in}.run();
}

std::string objection_to_cluster(
    const std::vector<migration::listed_member>& members, const migration::member_status& status
) {
    for (const migration::listed_member& each : members) {
        if (each.is_learner || each.name.empty()) {
            return fmt::format(
                "the member {:x} is a learner, or has never started; promote, start or remove it",
                each.id
            );
        }
    }
    return std::ranges::all_of(status.alarms, is_switch_alarm)
               ? ""
               : "etcd has raised an alarm; remove its cause, and run etcdctl alarm disarm";
}

} // namespace conclave::as_etcd
