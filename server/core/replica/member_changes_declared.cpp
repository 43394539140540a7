/// The members follow the declared list (decision 21).
#include "server/core/replica/declared_steps.hpp"
#include "server/core/replica/member_changes.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

namespace conclave::replica {

void member_changes::on_own_lines(std::optional<zab::membership> listed) {
    is_file_unusable_ = !listed;
    if (listed) {
        configured_.learn(settings_.self, *std::move(listed));
    }
}

/// Only the leader knows which servers have caught up. The others name the step that comes then.
declared_step member_changes::plan_declared_step(const zab::membership& from) const {
    return next_declared_step(configured_, from, core_->leader(), [this](server_id id) {
        return id == settings_.self || !host_.place().is_leading || core_->is_caught_up(id);
    });
}

void member_changes::approach_declared_members() {
    declared_step step = plan_declared_step(core_->members().stable);
    if (step.awaits == awaited::nothing) {
        next_warning_.reset();
        return configured_.settle();
    }
    zab::membership next = core_->with_storages(step.next.value_or(zab::membership{}));
    if (step.next && core_->could_decide(next)) {
        next_warning_.reset();
        log(log_level::info, "change towards the declared members proposed for {}", step.text);
        next.configured = {}; // each step has a version of its own, so clients notice it
        core_->propose_membership(zab::origin{settings_.self, settings_.boot, 0}, std::move(next));
    } else if (is_warning_due()) {
        log(log_level::warning,
            "the members are not as declared: {}. See docs/members.md#declare-the-members",
            declared().sentence);
    }
}

bytes member_changes::own_obstacle() const {
    const zab::member* const listed = configured_.own().find(settings_.self);
    const zab::member* const seat = members_in_force().find(settings_.self);
    if (seat == nullptr) {
        return listed == nullptr
                   ? "this server is not declared, and not a member; it can be stopped"
                   : "this server is not a member yet";
    }
    const bool votes = seat->is_voter && seat->storage == settings_.storage;
    return listed != nullptr && listed->is_voter && !votes ? "this server has no vote yet" : "";
}

/// The members in force can look right while other servers are still needed: this server may be
/// replaying an old membership, or the log may hold the next one.
declared_step member_changes::await_completion() const {
    const zab::membership& in_force = members_in_force();
    const zab::role role = core_->current_role();
    if (core_->leader() == server_id{}) {
        return {awaited::leader, "a leader"};
    }
    if (role != zab::role::leading && role != zab::role::following) {
        return {awaited::catch_up, fmt::format("server {} to catch up", settings_.self.value)};
    }
    if (core_->members().is_joint || core_->members().stable != in_force ||
        in_force.version == zxid{}) {
        return {awaited::catch_up, "the membership change to commit"};
    }
    if (!in_force.is_voter(core_->leader())) {
        return {awaited::leader, "a leader among the new voters"};
    }
    std::map storages = core_->linked_storages();
    storages[settings_.self] = settings_.storage;
    for (const auto& [id, storage] : storages) {
        if (in_force.is_voter(id) && in_force.find(id)->storage != storage) {
            return {awaited::catch_up, fmt::format("server {} to get its vote", id.value)};
        }
    }
    return {};
}

/// Finds a change that has been written into a file, but that the planner does not act on yet.
declared_step member_changes::await_files() const {
    if (preview_) {
        return {awaited::file, fmt::format("server {} to read its file", settings_.self.value)};
    }
    for (const zab::member& each : members_in_force().members) {
        const zab::membership* const listed = configured_.list_of(each.id);
        if (listed != nullptr && !configured_.agrees_with(*listed)) {
            return {
                awaited::file,
                fmt::format(
                    "servers {} and {} to have the same lines", settings_.self.value, each.id.value
                )};
        }
    }
    return {};
}

bytes member_changes::voters_await() const {
    if (declared_step step = await_completion(); step.awaits != awaited::nothing) {
        return std::move(step.text);
    }
    for (const zab::member& each : members_in_force().members) {
        if (each.is_voter && each.id != settings_.self &&
            !core_->linked_storages().contains(each.id)) {
            return fmt::format("server {} to connect", each.id.value);
        }
    }
    return {};
}

declared_status member_changes::declared() const {
    declared_status made;
    if (!settings_.has_declared_members) {
        return made;
    }
    const zab::membership_state& logged = core_->members();
    const zab::membership& newest = logged.is_joint ? logged.pending : logged.stable;
    std::set<server_id> surplus;
    for (const zab::membership* const list : {&members_in_force(), &logged.stable, &newest}) {
        for (const zab::member& each : list->members) {
            const bool stays =
                configured_.own().is_voter(each.id) && (!preview_ || preview_->is_voter(each.id));
            if (each.is_voter && !stays) {
                surplus.insert(each.id);
            }
        }
    }
    declared_step step = plan_declared_step(members_in_force());
    if (is_file_unusable_) { // the reason may quote a secret, and any client can read this text
        step.awaits = awaited::file;
        step.text = fmt::format("a usable file on server {}; see its log", settings_.self.value);
    } else if (core_->leader() == server_id{}) {
        step = {awaited::leader, "a leader"};
        step.text += surplus.empty() ? "" : "; voters that are not declared must run to be removed";
    }
    // A new server cannot catch up with a leader whose old file lacks its address.
    if (declared_step files = await_files();
        files.awaits != awaited::nothing &&
        (step.awaits == awaited::nothing || step.awaits == awaited::catch_up)) {
        step = std::move(files);
    }
    if (step.awaits == awaited::nothing) {
        step = await_completion();
    }
    made.voter_count = configured_.own().voter_count();
    made.surplus_count = surplus.size();
    made.awaits = step.awaits;
    made.obstacle = step.text;
    made.sentence = fmt::format(
        "declared {}, voters {}{}{}",
        made.voter_count,
        members_in_force().voter_count(),
        step.text.empty() ? "" : ": waiting for ",
        step.text
    );
    made.own_obstacle = own_obstacle();
    return made;
}

} // namespace conclave::replica
