#include "server/core/replica/service_port.hpp"

#include <conclave/log_line.hpp>

#include <utility>

namespace conclave::replica {

ensemble_place service_port::place() const {
    const zab::core* const core = to_.shared.core.get();
    ensemble_place told;
    told.is_alone = to_.shared.is_alone;
    told.available = to_.shared.available;
    told.is_new = configured().is_witness() || to_.transfers.is_new();
    told.leaderless_since = to_.roles.leaderless_since();
    if (core != nullptr) {
        told.has_started = true;
        told.is_stopped = core->current_role() == zab::role::stopped;
        told.is_leading = to_.shared.is_leading();
        told.is_following = to_.shared.is_following();
        told.has_served = told.is_serving() || to_.roles.has_served();
        if (!configured().is_witness()) { // its services have no state, and must not use a leader
            told.leader = core->leader();
            told.current = core->current_epoch();
        }
        told.promised = core->durable_promise();
        told.newest = core->last().at;
    }
    return told;
}

void service_port::forget_writes(
    const service& owner, function_ref<bool(const own_write&)> is_unwanted
) {
    to_.writes.own().forget_if([&](const own_write& each) {
        return each.owner == &owner && is_unwanted(each);
    });
}

std::optional<std::uint16_t> service_port::version_of(server_id member) const {
    if (member == configured().self) {
        return peer_version_max;
    }
    const auto link = to_.shared.link_versions.find(member);
    return link == to_.shared.link_versions.end() ? std::nullopt : std::optional{link->second};
}

std::optional<zab::membership> service_port::with_quorum(zab::membership next) const {
    next = to_.shared.core->with_storages(std::move(next));
    return to_.shared.core->could_decide(next) ? std::optional{std::move(next)} : std::nullopt;
}

/// A new server raises the quorum, so its storage must be in the change for its vote to count.
bool service_port::invite(const zab::membership& wanted) {
    const bool has_quorum = with_quorum(wanted).has_value();
    const auto is_ready = [&](server_id id) {
        return has_quorum && to_.shared.core->linked_storages().contains(id);
    };
    return to_.members.outsiders().invite(wanted, is_ready, time_of_input().monotonic);
}

void service_port::propose_members(const write_request& asked, zab::membership next) {
    const zxid at = to_.shared.core->propose_membership(asked.from, std::move(next));
    to_.writes.count_proposal(asked.body.size());
    log(log_level::info,
        "reconfiguration proposed zxid=0x{:x} session=0x{:x} server={}",
        at.value,
        asked.request.session.value,
        asked.from.server.value);
}

bool service_port::begin_hand_over(server_id to) {
    const bool is_begun = to_.shared.is_leading() && to != configured().self &&
                          to_.shared.core->transfer_leadership(to);
    if (is_begun) {
        log(log_level::info,
            "an operator has begun a handover of the leadership to={}",
            to == server_id{} ? "any" : std::to_string(to.value));
    }
    return is_begun;
}

} // namespace conclave::replica
