#include "server/tools/from_zookeeper/takeover/switch_proof.hpp"

#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include <algorithm>

namespace conclave::takeover {

void switch_proof::on_members(const server_list& members, instant at) {
    std::erase_if(states_, [&](const auto& each) {
        const auto stays = members.servers.find(each.first);
        return stays == members.servers.end() ||
               stays->second.addresses != members_.servers.at(each.first).addresses;
    });
    members_ = members;
    has_seen_quorum_ = false;
    count_members(at);
}

void switch_proof::on_member_state(server_id id, member_state state, instant at) {
    // The address of a stopped container disappears; the server does not run because of that.
    const bool has_vanished =
        state == member_state::unreachable && state_of(id) == member_state::stopped;
    if (members_.servers.contains(id) && !has_vanished) {
        states_[id] = state;
        count_members(at);
    }
}

void switch_proof::count_members(instant at) {
    const auto is_running = [&](server_id id) {
        return state_of(id) == member_state::running;
    };
    const auto may_run = [&](server_id id) {
        return state_of(id) != member_state::stopped;
    };
    has_seen_quorum_ = has_seen_quorum_ || (is_linked_ && is_quorum(members_, is_running));
    if (members_.servers.empty() || is_quorum(members_, may_run)) {
        quorum_lost_.reset();
        pings_without_quorum_ = 0;
    } else if (!quorum_lost_) {
        quorum_lost_ = at;
    }
}

void switch_proof::on_linked(server_id leader, instant at) {
    leader_ = leader;
    is_linked_ = true;
    has_seen_quorum_ = false;
    pings_without_quorum_ = 0;
    last_echo_.reset();
    count_members(at);
}

void switch_proof::on_ping(instant at) {
    pings_without_quorum_ += quorum_lost_ && at > *quorum_lost_ ? 1 : 0;
}

/// A leader that was merely cut off may still commit what its stopped followers had acknowledged.
void switch_proof::on_unlinked(bool is_closed_by_leader) {
    if (is_linked_ && !is_closed_by_leader) {
        last_echo_.reset();
    }
    is_linked_ = false;
}

member_state switch_proof::state_of(server_id id) const {
    const auto known = states_.find(id);
    return known == states_.end() ? member_state::unreachable : known->second;
}

bool switch_proof::are_all_voters_probed() const {
    return std::ranges::all_of(members_.servers, [&](const auto& each) {
        return !is_voter(each.second) || states_.contains(each.first);
    });
}

bool switch_proof::are_all_voters_stopped() const {
    return std::all_of(members_.servers.begin(), members_.servers.end(), [&](const auto& each) {
        return !is_voter(each.second) || state_of(each.first) == member_state::stopped;
    });
}

/// A leader counts its followers before every second ping, and steps down if they are too few. It
/// notices a stopped follower at once, because the connection closes.
bool switch_proof::is_view_wrong() const {
    constexpr int ping_count_max = 6;
    return leader_ == server_id{} || !has_seen_quorum_ || pings_without_quorum_ > ping_count_max;
}

bool switch_proof::holds() const {
    return quorum_lost_ && last_echo_ && !is_view_wrong() &&
           *last_echo_ >= std::max(*quorum_lost_, last_transaction_) + quiet_time;
}

std::optional<server_id> switch_proof::next_to_stop() const {
    const auto rank = [&](server_id id) {
        if (id == leader_) {
            return may_have_quorum() ? 3 : 0;
        }
        return is_voter(members_.servers.at(id)) ? 2 : 1;
    };
    std::optional<server_id> next;
    for (const auto& [id, state] : states_) {
        if (state == member_state::running && (!next || rank(id) < rank(*next))) {
            next = id;
        }
    }
    return next;
}

bool switch_proof::is_needed_for_quorum(server_id id) const {
    return !is_quorum(members_, [&](server_id other) {
        return other != id && state_of(other) != member_state::stopped;
    });
}

} // namespace conclave::takeover
