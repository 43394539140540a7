/// The leader changes the membership (zab 5.3, 5.4).
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::zab {

bool core::can_change_membership() const {
    return can_propose() && !members().is_joint &&
           history_.membership_changes().back().at <= committed_;
}

zxid core::propose_membership(const origin& from, membership next) {
    CONCLAVE_ASSERT(can_change_membership());
    ++counters_.memberships_proposed;
    return append_new(entry_kind::membership, from, encode(next));
}

/// The first leader of an ensemble records the storage ids of the servers that elected it. From
/// then on a server with an emptied disk has no vote until its new storage id is admitted (5.4).
epoch_start core::epoch_start_of_this() const {
    epoch_start start{false, {}, epoch_start_body_};
    const membership_state& all = members();
    if (all.is_joint || all.stable.version > zxid{}) {
        return start;
    }
    start.founds = true;
    start.founded = all.stable;
    for (member& each : start.founded.members) {
        const auto vote = candidate_.votes.find(each.id);
        if (each.id == settings_.self) {
            each.storage = settings_.storage;
        } else if (vote != candidate_.votes.end()) {
            each.storage = vote->second.state.storage;
        }
    }
    return start;
}

/// Admits the new storage id of a voter whose disk was replaced, once it has caught up (5.4).
void core::admit_storages() {
    if (!can_change_membership()) {
        return;
    }
    membership next = members().stable;
    bool is_changed = false;
    for (member& each : next.members) {
        // The others may have elected this server before its own disk was admitted.
        const storage_id present = each.id == settings_.self ? settings_.storage
                                   : is_caught_up(each.id)
                                       ? leading_.followers.at(each.id).state.storage
                                       : each.storage;
        if (each.is_voter && present != each.storage) {
            each.storage = present;
            is_changed = true;
            ++counters_.storages_admitted;
            log(log_level::debug, "new disk admitted server={}", each.id.value);
        }
    }
    if (is_changed) {
        propose_membership(origin{settings_.self, settings_.boot, 0}, std::move(next));
    }
}

bool core::could_decide(const membership& next) const {
    return next.is_quorum([&](const member& each) {
        const auto follower = leading_.followers.find(each.id);
        return each.id == settings_.self
                   ? each.storage == settings_.storage
                   : is_caught_up(each.id) && follower->second.state.storage == each.storage;
    });
}

membership core::with_storages(membership next) const {
    for (member& each : next.members) {
        const member* known = members().stable.find(each.id);
        const auto follower = leading_.followers.find(each.id);
        if (known != nullptr && known->is_voter && known->storage != storage_id{}) {
            each.storage = known->storage;
        } else if (each.id == settings_.self) {
            each.storage = settings_.storage;
        } else if (follower != leading_.followers.end()) {
            each.storage = follower->second.state.storage;
        } else if (linked_storages_.contains(each.id)) {
            // It raises the quorum, so its vote is needed if this leader fails before it follows.
            each.storage = linked_storages_.at(each.id);
        }
    }
    return next;
}

bool core::is_admitting() const {
    const membership& newest = members().is_joint ? members().pending : members().stable;
    const bool is_under_way =
        members().is_joint || history_.membership_changes().back().at > committed_;
    return is_under_way && newest.configured != newest.version;
}

/// A follower may lack a few entries: under load none ever has all of them.
bool core::is_caught_up(server_id peer) const {
    const auto at = leading_.followers.find(peer);
    if (!is_leading(role_) || at == leading_.followers.end() || !leading_.contacts.contains(peer) ||
        now_ - leading_.contacts.at(peer) >= settings_.times.lease) {
        return false;
    }
    const zxid matched = at->second.matched;
    return matched >= std::max(zxid{epoch_, 0}, history_.memory_base().at) &&
           history_.index_behind(matched) + settings_.limits.lag_count >=
               history_.index_behind(committed_);
}

/// A leader that may no longer lead hands over once that change of the membership is committed
/// (5.3.5).
void core::retire_if_removed() {
    const membership_state& all = members();
    const bool is_retired = role_ == role::leading && !all.is_joint &&
                            history_.membership_changes().back().at <= committed_ &&
                            !all.is_electable(settings_.self);
    if (is_retired && !leading_.transfer && !transfer_leadership({})) {
        look("not_electable");
    }
}

} // namespace conclave::zab
