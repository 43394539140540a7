/// The replica as its services see it.
#pragma once

#include "server/core/replica/applier.hpp"
#include "server/core/replica/catch_up.hpp"
#include "server/core/replica/role_history.hpp"

namespace conclave::replica {

/// The parts of the replica that the services reach. The port is constructed before most of them.
struct service_targets {
    context& shared;
    write_path& writes;
    checkpointer& checkpoints;
    const role_history& roles;
    const catch_up& transfers;
    member_changes& members;
    digest_exchange& digests;
    applier& entries;
};

/// Has no state of its own. `host` describes the functions.
class service_port final : public host {
public:
    explicit service_port(const service_targets& parts) : to_(parts) {}

    void begin_input(instant now) override { to_.shared.now = now; }

    [[nodiscard]] const settings& configured() const override { return to_.shared.configured; }

    [[nodiscard]] const instant& time_of_input() const override { return to_.shared.now; }

    [[nodiscard]] const applied_history& history() const override { return to_.shared.history; }

    [[nodiscard]] const expiry_delay& expiry() const override { return to_.shared.expiry; }

    [[nodiscard]] ensemble_place place() const override;

    [[nodiscard]] turn_schedule& turns() override { return to_.shared.turns; }

    [[nodiscard]] load_profile& profile() override { return to_.shared.profile; }

    std::uint64_t submit(own_write&& write, bytes_view body) override {
        return to_.writes.submit(std::move(write), body);
    }

    void abandon(std::uint64_t sequence) override { to_.writes.own().abandon(sequence); }

    void
    forget_writes(const service& owner, function_ref<bool(const own_write&)> is_unwanted) override;

    zxid propose(const write_request& asked, bytes entry) override {
        return to_.writes.propose(asked.from, asked.own, std::move(entry));
    }

    [[nodiscard]] bool may_propose() const override { return to_.writes.may_propose(); }

    zxid propose_own(bytes entry) override {
        return to_.writes.propose(
            {configured().self, configured().boot, 0}, nullptr, std::move(entry)
        );
    }

    [[nodiscard]] std::size_t write_count() const override { return to_.writes.own().count(); }

    [[nodiscard]] std::uint64_t draw_sequence() override {
        return to_.writes.own().draw_sequence();
    }

    std::uint64_t request_barrier(barrier_request what) override {
        return to_.entries.begin_barrier(what);
    }

    void on_entry_finished(const service& by) override { to_.digests.on_entry_finished(by); }

    void on_entries_dropped(const service& by) override { to_.digests.on_entries_dropped(by); }

    [[nodiscard]] const admission& room() const override { return to_.writes.room(); }

    [[nodiscard]] bool is_checkpoint_running() const override {
        return to_.checkpoints.schedule().is_running();
    }

    void request_checkpoint() override { to_.checkpoints.schedule().request(); }

    void request_shrinking() override { to_.checkpoints.schedule().request_shrinking(); }

    [[nodiscard]] const zab::membership_state& members() const override {
        return to_.shared.core->members();
    }

    [[nodiscard]] std::optional<std::uint16_t> version_of(server_id member) const override;

    void require_version(std::uint16_t version) override {
        to_.shared.history.versions().require(version);
    }

    [[nodiscard]] bool is_caught_up(server_id follower) const override {
        return to_.shared.core->is_caught_up(follower);
    }

    [[nodiscard]] bool can_change_members() const override {
        return to_.shared.core->can_change_membership();
    }

    [[nodiscard]] std::optional<zab::membership> with_quorum(zab::membership next) const override;
    [[nodiscard]] bool invite(const zab::membership& wanted) override;
    void propose_members(const write_request& asked, zab::membership next) override;
    [[nodiscard]] bool begin_hand_over(server_id to) override;

    void send(server_id to, bytes frame) override {
        to_.shared.pending.peers.push_back({to, std::move(frame)});
    }

    void audit(audit_event what) override { to_.shared.pending.audit.push_back(std::move(what)); }

private:
    service_targets to_;
};

} // namespace conclave::replica
