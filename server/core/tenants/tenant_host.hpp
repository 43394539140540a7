/// The replica as the services of one tenant see it.
#pragma once

#include "server/core/replica/host.hpp"

#include <map>

namespace conclave::tenants {

/// Between the services of one tenant at two servers.
struct tenant_message {
    static constexpr std::uint8_t type_number = 85;

    tenant_id of;
    bytes frame;

    static void fields(auto& archive, auto& record) { archive(record.of, record.frame); }
};

/// Labels all that leaves the services with their tenant, and lets the replica answer to the
/// router, which outlives the tenant. It has no way to change the members or the leader.
/// `replica::host` describes the functions. Owner: the tenant; core thread only.
class tenant_host final : public replica::host {
public:
    /// `whole` and `router` must outlive this.
    tenant_host(replica::host& whole, replica::service& router, tenant_id id, const bytes& name);

    /// The request of a barrier that the router has got an answer for.
    [[nodiscard]] const replica::barrier_request& barrier(std::uint64_t token) const {
        return barriers_.at(token);
    }

    [[nodiscard]] replica::barrier_request take_barrier(std::uint64_t token) {
        return barriers_.extract(token).mapped();
    }

    [[nodiscard]] zxid newest_proposal() const { return newest_proposal_; }

    // ---- its own ----

    [[nodiscard]] const replica::tenancy& tenant() const override { return tenancy_; }

    [[nodiscard]] const replica::settings& configured() const override { return settings_; }

    [[nodiscard]] std::optional<secret> password_key() const override;

    [[nodiscard]] replica::turn_schedule& turns() override { return turns_; }

    [[nodiscard]] const replica::turn_schedule& turns() const { return turns_; }

    [[nodiscard]] replica::load_profile& profile() override { return profile_; }

    [[nodiscard]] const replica::load_profile& profile() const { return profile_; }

    // ---- labelled ----

    std::uint64_t submit(replica::own_write&& write, bytes_view body) override;
    void forget_writes(
        const replica::service& owner, function_ref<bool(const replica::own_write&)> is_unwanted
    ) override;
    zxid propose(const replica::write_request& asked, bytes entry) override;
    zxid propose_own(bytes entry) override;
    std::uint64_t request_barrier(replica::barrier_request what) override;
    void send(server_id to, bytes frame) override;
    void audit(replica::audit_event what) override;

    // ---- refused ----

    [[nodiscard]] bool can_change_members() const override { return false; }

    [[nodiscard]] std::optional<zab::membership>
    with_quorum(zab::membership /*next*/) const override {
        return std::nullopt;
    }

    [[nodiscard]] bool invite(const zab::membership& /*wanted*/) override { return false; }

    void propose_members(const replica::write_request& asked, zab::membership next) override;

    [[nodiscard]] bool begin_hand_over(server_id /*to*/) override { return false; }

    void request_shrinking() override {}

    // ---- passed on ----

    void begin_input(replica::instant now) override { whole_.begin_input(now); }

    [[nodiscard]] const replica::instant& time_of_input() const override {
        return whole_.time_of_input();
    }

    [[nodiscard]] const replica::applied_history& history() const override {
        return whole_.history();
    }

    [[nodiscard]] const replica::expiry_delay& expiry() const override { return whole_.expiry(); }

    [[nodiscard]] replica::ensemble_place place() const override { return whole_.place(); }

    void abandon(std::uint64_t sequence) override { whole_.abandon(sequence); }

    [[nodiscard]] bool may_propose() const override { return whole_.may_propose(); }

    [[nodiscard]] std::size_t write_count() const override { return whole_.write_count(); }

    [[nodiscard]] std::uint64_t draw_sequence() override { return whole_.draw_sequence(); }

    void on_entry_finished(const replica::service& by) override { whole_.on_entry_finished(by); }

    [[nodiscard]] const replica::admission& room() const override { return whole_.room(); }

    [[nodiscard]] bool is_checkpoint_running() const override {
        return whole_.is_checkpoint_running();
    }

    void request_checkpoint() override { whole_.request_checkpoint(); }

    [[nodiscard]] const zab::membership_state& members() const override { return whole_.members(); }

    [[nodiscard]] std::optional<std::uint16_t> version_of(server_id member) const override {
        return whole_.version_of(member);
    }

    void require_version(std::uint16_t version) override { whole_.require_version(version); }

    [[nodiscard]] bool is_caught_up(server_id follower) const override {
        return whole_.is_caught_up(follower);
    }

private:
    replica::host& whole_;
    replica::service& router_;
    const replica::tenancy tenancy_;
    replica::settings settings_;
    replica::turn_schedule turns_;
    replica::load_profile profile_;
    std::map<std::uint64_t, replica::barrier_request> barriers_; ///< by their tokens
    zxid newest_proposal_;
    mutable std::optional<secret> password_key_;
};

} // namespace conclave::tenants
