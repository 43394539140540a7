/// Checks at the start that the data directory belongs to this server and to its ensemble (zab
/// 5.4).
#include "server/core/replica/replica.hpp"

#include <conclave/signature.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "conclave/log_line.hpp"

namespace conclave::replica {

std::optional<cluster_id> replica::cluster() const {
    return history_.password_key() ? std::optional{cluster_id_of(*history_.password_key())}
                                   : std::nullopt;
}

cluster_standing replica::standing_towards(server_id peer) const {
    // A routine election must not make the other cluster ready.
    const bool has_leader = !leaderless_since_ ||
                            (served_epoch_ != epoch{} &&
                             now_.monotonic - *leaderless_since_ < 10 * settings_.election_timeout);
    const zab::member* const seat = members().find(peer);
    const zxid version = members().stable.configured; // admitting a disk does not change it
    const bool has_first_members = !history_.began().had_data && version.counter() == 0 &&
                                   version.in_epoch() == history_.began().first_epoch;
    const bool was_passed_over = has_first_members && seat != nullptr && seat->is_voter &&
                                 seat->storage == zab::storage_id{};
    // A server without the whole state cannot speak for the size or the content of its cluster.
    return {
        history_.began(),
        has_leader && !is_new() ? static_cast<std::uint32_t>(members_in_force().voter_count()) : 0,
        !is_new() && std::ranges::none_of(services_, &service::has_client_data),
        (seat != nullptr || member_changes_.lists(peer)) && !was_passed_over};
}

namespace {

bytes mac_of_membership(const secret& key, server_id from, server_id to, zxid version) {
    bytes message = "conclave membership";
    jute::writer{message}(from, to, version);
    const signature made = sign(key, message);
    return {made.begin(), made.end()};
}

} // namespace

std::optional<membership_proof> replica::proof_for(server_id peer) const {
    const std::optional<secret> key = history_.password_key();
    if (!key || members().find(self()) == nullptr || members().find(peer) == nullptr) {
        return std::nullopt;
    }
    const zxid version = members().version();
    return membership_proof{version, mac_of_membership(*key, self(), peer, version)};
}

bool replica::accepts(server_id peer, const membership_proof& shown) const {
    const std::optional<secret> key = history_.password_key();
    return key && shown.version > members().version() &&
           equal_in_constant_time(shown.mac, mac_of_membership(*key, peer, self(), shown.version));
}

bool replica::has_history() const {
    return last_applied() > zxid{} || !recovery_->tail().empty();
}

std::optional<epoch> replica::origin() const {
    const zab::base_state& reached = history_.reached();
    if (!reached.epochs_are_cut || reached.epochs.size() < 2) {
        return std::nullopt;
    }
    return reached.epochs.front().at.in_epoch();
}

/// The data of a standalone server may continue under another server id, because no other server
/// can hold a vote or an acknowledgement of it. The server bootstraps an ensemble again, as with
/// imported data, and so waits for the other voters: one of them may run on a copy.
void replica::take_over_lone_data() {
    const zab::membership_state before = recovery_->members();
    const std::vector<zab::member>& known = before.stable.members;
    const bool is_lone = !before.is_joint && before.stable.version > zxid{} && known.size() == 1 &&
                         known.front().storage == settings_.storage;
    if (settings_.forces_members) {
        log(log_level::warning,
            "the data continue without the other members count={}",
            known.size() - 1);
    } else if (is_lone && known.front().id != settings_.self) {
        log(log_level::info,
            "data of a standalone server continues under another server id before={} now={}",
            known.front().id.value,
            settings_.self.value);
    } else {
        return;
    }
    recovery_->found_anew(settings_.ensemble, [&](const zab::entry& committed) {
        replay(committed, [] {});
    });
    history_.found(settings_.ensemble);
}

/// A copy of another server's directory knows what that one has promised, and would vote as well.
void replica::check_storage() const {
    const zab::membership_state& all = core_->members();
    for (const server_id id : all.servers()) {
        const bool is_its_own = all.find(id)->storage == settings_.storage;
        if (is_its_own && id != settings_.self && settings_.storage != zab::storage_id{}) {
            throw std::runtime_error{fmt::format(
                "the data directory belongs to server {} of the ensemble, but this server has the "
                "id {}: write {} into myid, or start with the data directory of server {}. Keep "
                "this one: it may hold the only copy",
                id.value,
                settings_.self.value,
                id.value,
                settings_.self.value
            )};
        }
    }
}

} // namespace conclave::replica
