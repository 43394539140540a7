/// Decides whether servers without data may begin a new ensemble (zab 2.4.4). An empty disk may
/// have lost its data, and silence does not prove that a member has none.
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

namespace conclave::zab {

void core::link_refused(server_id peer, bool may_have_data) {
    founders_[peer].may_have_data = may_have_data;
}

bool core::meet_data() {
    return history_.last().at == zxid{} && !std::exchange(settings_.has_met_data, true);
}

void core::postpone_empty_start(time_point now) {
    if (history_.last().at == zxid{}) {
        next_campaign_ = std::max(next_campaign_, now + settings_.times.empty_start);
    }
}

void core::note_server_lines(server_id peer, bool are_same) {
    founders_[peer].lists_other_servers = !are_same;
}

bootstrap_obstacle core::obstacle_from(server_id member) const {
    const auto found = founders_.find(member);
    const founder_facts known = found != founders_.end() ? found->second : founder_facts{};
    if (known.may_have_data) {
        return bootstrap_obstacle::data;
    }
    if (known.has_met_data) {
        return bootstrap_obstacle::met_data;
    }
    if (!settings_.needs_all_members) {
        return bootstrap_obstacle::none;
    }
    const auto heard = last_statuses_.find(member);
    if (!linked_storages_.contains(member) || heard == last_statuses_.end() ||
        now_ - heard->second.at > settings_.times.lease) {
        return bootstrap_obstacle::silence;
    }
    // The quorums of two lists need not share a server, so each could elect a leader.
    return known.lists_other_servers ? bootstrap_obstacle::other_servers : bootstrap_obstacle::none;
}

/// The candidate and each voter ask this, because they may reach different members.
bool core::may_begin_without_data() const {
    const auto is_no_obstacle = [this](server_id each) {
        return each == settings_.self || obstacle_from(each) == bootstrap_obstacle::none;
    };
    // Statuses also come from servers that the own file does not list.
    const auto is_empty = [](const auto& each) {
        return each.second.what.last.at == zxid{};
    };
    return settings_.may_begin_empty && !settings_.has_met_data &&
           std::ranges::all_of(members().servers(), is_no_obstacle) &&
           std::ranges::all_of(looking_.statuses, is_empty);
}

} // namespace conclave::zab
