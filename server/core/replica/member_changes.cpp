#include "server/core/replica/member_changes.hpp"

#include "server/core/replica/peer_message.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

namespace {

/// Voters that have not joined yet, so that their disk is unknown and they have no vote.
std::ptrdiff_t unseen_count(const zab::membership& members) {
    return std::count_if(members.members.begin(), members.members.end(), [](const auto& each) {
        return each.is_voter && each.storage == zab::storage_id{};
    });
}

/// It has no line then.
bool ran_alone(const zab::membership& members) {
    return members.members.size() == 1 && members.members.front().address.empty();
}

} // namespace

void member_changes::on_applied(const zab::entry& committed, zxid known) {
    configured_.compare_again();
    const bool is_activation = committed.kind == zab::entry_kind::activation;
    if (bytes text = host_.history().text_of_members_since(known); !text.empty()) {
        for (service* each : services_) {
            each->show_members(committed, text);
        }
        announce_members(std::move(text));
    } else if (is_activation && members_in_force().configured == known) {
        log(log_level::info,
            "storage of a member admitted zxid=0x{:x} unseen={}",
            committed.at.value,
            unseen_count(members_in_force()));
    }
    if (is_activation && awaiting_activation_) {
        own_write own = *std::exchange(awaiting_activation_, std::nullopt);
        own.owner->on_members_changed(own);
    }
}

void member_changes::on_server_lines(server_id from, zab::membership listed) {
    core_->note_server_lines(from, configured_.agrees_with(listed));
    configured_.learn(from, std::move(listed));
    core_->readdress_founders(configured_.founders());
}

/// A witness has no state, so no declared change may count on it.
void member_changes::send_own_lines(server_id to) {
    if (!(settings_.has_declared_members && settings_.is_witness())) {
        host_.send(to, encode_message(configured_members_message{configured_.own()}));
    }
}

void member_changes::send_logged_members(server_id to) {
    if (host_.version_of(to) >= peer_version_of_logged_members &&
        core_->members().version() != zxid{}) {
        host_.send(to, encode_message(logged_members_message{both_sides_of(core_->members())}));
    }
}

/// Files that do not decide the members may still list a server that has been removed.
std::vector<bytes> member_changes::lines_of_outsider(server_id peer) const {
    std::vector<bytes> lines;
    if (std::optional<bytes> told = newcomers_.newer_line_of(peer, core_->members().version())) {
        lines.push_back(*std::move(told));
    }
    const zab::membership& now = core_->members().stable;
    if (!may_files_change(now) && !settings_.has_declared_members && !ran_alone(now)) {
        return lines;
    }
    std::vector<server_id> authors = core_->members().servers();
    authors.push_back(settings_.self);
    for (const server_id each : authors) {
        const zab::membership* const listed = configured_.list_of(each);
        if (const zab::member* const found = listed != nullptr ? listed->find(peer) : nullptr) {
            lines.push_back(found->address);
        }
    }
    return lines;
}

void member_changes::on_serving() {
    next_warning_.reset();
    configured_.compare_again();
    warn_of_other_lines();
}

void member_changes::on_tick(const std::map<server_id, std::uint16_t>& linked) {
    newcomers_.review(core_->members(), host_.time_of_input().monotonic);
    if (const zxid logged = core_->members().version();
        std::exchange(told_version_, logged) != logged) {
        for (const auto& [peer, version] : linked) {
            send_logged_members(peer);
        }
    }
    if (!configured_.is_settled() && !host_.place().is_alone && host_.place().is_leading &&
        core_->can_change_membership()) {
        settings_.has_declared_members ? approach_declared_members() : adopt_configured_members();
    }
    give_awaited_vote();
}

void member_changes::announce_members(bytes text) {
    const zab::membership& members = members_in_force();
    const log_level level = has_named_members(members) ? log_level::debug : log_level::info;
    for (const zab::member& each : members.members) {
        log(level, "member server.{}={}", each.id.value, each.address);
    }
    log(log_level::info,
        "membership in force version=0x{:x} voters={} observers={} unseen={}",
        members.configured.value,
        members.voter_count(),
        members.members.size() - members.voter_count(),
        unseen_count(members));
    announcement_ = std::move(text);
    warn_of_other_lines();
}

/// The configuration files decide until a client changes the members with `reconfig`: from then on
/// the files may be out of date. A membership from the files has the first zxid of an epoch as its
/// version, which no `reconfig` can have.
bool member_changes::may_files_change(const zab::membership& in_force) const {
    return !settings_.reconfig_enabled && in_force.configured.counter() == 0 &&
           !has_named_members(in_force);
}

/// Changes the members to those of the configuration files: at once if this server was standalone
/// before and a quorum of them follows it, else once the files of a quorum agree (decision 10).
void member_changes::adopt_configured_members() {
    const zab::membership& now = core_->members().stable;
    const zxid version{core_->current_epoch(), 0};
    std::optional<zab::membership> next;
    if (ran_alone(now)) {
        next = configured_.founders();
    } else if (may_files_change(now) && now.configured < version) {
        next = configured_.change_of(now);
    }
    if (!next) {
        next_warning_.reset();
        return configured_.settle();
    }
    next = core_->with_storages(*std::move(next));
    if (!core_->could_decide(*next)) {
        return warn_of_delay();
    }
    next_warning_.reset();
    if (now.configured < version) {
        next->configured = version;
    }
    const bytes change = configured_.difference_from(now);
    log(log_level::info,
        "members change to those of the configuration files change=\"{}\"",
        change.empty() ? "changes addresses" : change);
    core_->propose_membership(zab::origin{settings_.self, settings_.boot, 0}, *std::move(next));
}

bool member_changes::is_warning_due() {
    constexpr std::chrono::seconds patience{30};
    const time_point now = host_.time_of_input().monotonic;
    const bool is_due = next_warning_ && now >= *next_warning_;
    next_warning_ = is_due ? now + 10 * patience : next_warning_.value_or(now + patience);
    return is_due;
}

/// All servers serve meanwhile, so an operator could believe that the new ones vote.
void member_changes::warn_of_delay() {
    if (is_warning_due()) {
        log(log_level::warning,
            "the members of the configuration files are not in force yet voters={} change=\"{}\": "
            "no majority of them has caught up with this leader. Start them, or reduce the writes",
            members_in_force().voter_count(),
            configured_.difference_from(members_in_force()));
    }
}

/// Until then the quorum does not depend on a server that may never be started.
void member_changes::give_awaited_vote() {
    if (!host_.place().is_leading || !core_->can_change_membership()) {
        return;
    }
    const std::vector<zab::member>& members = core_->members().stable.members;
    const auto ready = std::ranges::find_if(members, [this](const zab::member& each) {
        return !each.is_voter && core_->is_caught_up(each.id) && awaits_vote(each);
    });
    if (ready == members.end()) {
        return;
    }
    zab::membership next = core_->members().stable;
    next.configured = {};
    next.members[static_cast<std::size_t>(ready - members.begin())].is_voter = true;
    next = core_->with_storages(std::move(next));
    if (core_->could_decide(next)) {
        log(log_level::info, "new member has caught up and gets its vote id={}", ready->id.value);
        core_->propose_membership(zab::origin{settings_.self, settings_.boot, 0}, std::move(next));
    }
}

/// Warns an operator who has edited the server lines that they are not in force.
void member_changes::warn_of_other_lines() {
    zab::membership expected = members_in_force();
    const bool is_settled = expected.version > zxid{} && !host_.history().members().is_joint &&
                            !ran_alone(expected) && !host_.place().is_alone &&
                            !has_named_members(expected) && !settings_.has_declared_members;
    const zab::member* const own = configured_.own().find(settings_.self);
    const bool is_joining =
        own != nullptr && !may_files_change(expected) && expected.find(settings_.self) == nullptr;
    if (is_joining) { // it names itself, and waits to be added by a reconfig
        expected.members.push_back(*own);
    }
    const bytes difference = is_settled ? configured_.difference_from(expected) : bytes{};
    if (difference == std::exchange(other_lines_, difference) || difference.empty()) {
        return;
    }
    log(log_level::warning,
        "the server lines of the configuration differ from the members of the ensemble "
        "difference=\"{}\": {}",
        difference,
        may_files_change(members_in_force())
            ? "they take effect once a majority of the servers has been restarted with the same "
              "lines"
            : "they have no effect, because the members of this ensemble are changed with reconfig"
    );
}

} // namespace conclave::replica
