#include "server/ports/admin/members/member_directory.hpp"

#include <algorithm>
#include <utility>

namespace conclave::admin {

void member_directory::learn(const replica::heard_report& what) {
    std::optional<member_report> report = decode_member_report(what.content);
    if (!report) {
        return;
    }
    for (client_report& each : std::exchange(report->clients, {})) {
        const auto known = clients_.find(each.session);
        if (known != clients_.end()) {
            known->second = {what.from, std::move(each.address), what.at};
        } else if (clients_.size() < client_count_max) {
            clients_.emplace(
                each.session, client_place{what.from, std::move(each.address), what.at}
            );
        }
    }
    member_contact& of = members_[what.from];
    of.last = *std::move(report);
    of.heard = what.at;
}

void member_directory::follow(const std::vector<link_facts>& links, replica::instant now) {
    for (const link_facts& each : links) {
        member_contact& of = members_[each.id];
        if (of.is_linked == each.is_up) {
            continue;
        }
        // The first link is no news: this server has only just started.
        if (of.was_linked) {
            if (changes_.size() == change_count_max) {
                changes_.pop_front();
            }
            changes_.push_back({now.wall_ms, each.id, each.is_up});
        }
        of.is_linked = each.is_up;
        of.was_linked = true;
        of.changed = now.monotonic;
    }
    // One that left the ensemble has no link any more.
    std::erase_if(members_, [&](const auto& known) {
        return std::ranges::find(links, known.first, &link_facts::id) == links.end();
    });
}

void member_directory::forget_old_clients(
    replica::time_point now, function_ref<bool(session_id)> matters
) {
    if (now < forget_due_) {
        return;
    }
    forget_due_ = now + client_memory / 3;
    for (auto& [session, place] : clients_) {
        place.is_outdated = now - place.heard > client_memory;
    }
    std::erase_if(clients_, [&](const auto& each) {
        return each.second.is_outdated && !matters(each.first);
    });
}

const member_contact* member_directory::find(server_id id) const {
    const auto found = members_.find(id);
    return found == members_.end() ? nullptr : &found->second;
}

const client_place* member_directory::place_of(session_id session) const {
    const client_place* const last = last_place_of(session);
    return last != nullptr && !last->is_outdated ? last : nullptr;
}

const client_place* member_directory::last_place_of(session_id session) const {
    const auto found = clients_.find(session);
    return found == clients_.end() ? nullptr : &found->second;
}

} // namespace conclave::admin
