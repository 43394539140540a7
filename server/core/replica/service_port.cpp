#include "server/core/replica/service_port.hpp"

#include "server/core/replica/replica.hpp"

#include <conclave/log_line.hpp>

#include <utility>

namespace conclave::replica {

void service_port::begin_input(instant now) {
    replica_.now_ = now;
}

void service_port::end_input() {
    replica_.pump();
}

const settings& service_port::configured() const {
    return replica_.settings_;
}

const instant& service_port::time_of_input() const {
    return replica_.now_;
}

const applied_history& service_port::history() const {
    return replica_.history_;
}

const expiry_delay& service_port::expiry() const {
    return replica_.expiry_;
}

ensemble_place service_port::place() const {
    const zab::core* const core = replica_.core_.get();
    ensemble_place told;
    told.is_alone = replica_.is_alone();
    told.available = replica_.current_availability();
    told.is_new = replica_.is_new();
    told.leaderless_since = replica_.leaderless_since_;
    if (core != nullptr) {
        told.has_started = true;
        told.is_stopped = core->current_role() == zab::role::stopped;
        told.is_leading = replica_.is_leading();
        told.is_following = replica_.is_following();
        told.has_served = told.is_serving() || replica_.served_epoch_ != epoch{};
        if (!replica_.is_witness()) { // its services have no state, and must not use a leader
            told.leader = core->leader();
            told.current = core->current_epoch();
        }
        told.promised = core->durable_promise();
        told.newest = core->last().at;
    }
    return told;
}

turn_schedule& service_port::turns() {
    return replica_.turns_;
}

load_profile& service_port::profile() {
    return replica_.profile_;
}

std::uint64_t service_port::submit(own_write&& write, bytes_view body) {
    return replica_.submit(std::move(write), body);
}

void service_port::abandon(std::uint64_t sequence) {
    replica_.writes_.abandon(sequence);
}

void service_port::forget_writes(
    const service& owner, function_ref<bool(const own_write&)> is_unwanted
) {
    replica_.writes_.forget_if([&](const own_write& each) {
        return each.owner == &owner && is_unwanted(each);
    });
}

zxid service_port::propose(const write_request& asked, bytes entry) {
    return replica_.propose(asked.from, asked.own, std::move(entry));
}

bool service_port::may_propose() const {
    return replica_.may_propose_own();
}

zxid service_port::propose_own(bytes entry) {
    return replica_.propose({configured().self, configured().boot, 0}, nullptr, std::move(entry));
}

std::size_t service_port::write_count() const {
    return replica_.writes_.count();
}

std::uint64_t service_port::draw_sequence() {
    return replica_.writes_.draw_sequence();
}

std::uint64_t service_port::request_barrier(barrier_request what) {
    const std::uint64_t token = draw_sequence();
    replica_.barriers_.add(token, what);
    replica_.core_->barrier(token);
    return token;
}

void service_port::on_entry_finished(const service& by) {
    replica_.digests_.on_entry_finished(by);
}

const write_limits& service_port::room() const {
    return replica_.limits_;
}

bool service_port::is_checkpoint_running() const {
    return replica_.checkpoints_.is_running();
}

void service_port::request_checkpoint() {
    replica_.checkpoints_.request();
}

void service_port::request_shrinking() {
    replica_.checkpoints_.request_shrinking();
}

const zab::membership_state& service_port::members() const {
    return replica_.members();
}

std::optional<std::uint16_t> service_port::version_of(server_id member) const {
    if (member == configured().self) {
        return peer_version_max;
    }
    const auto link = replica_.link_versions_.find(member);
    return link == replica_.link_versions_.end() ? std::nullopt : std::optional{link->second};
}

void service_port::require_version(std::uint16_t version) {
    replica_.history_.versions().require(version);
}

bool service_port::is_caught_up(server_id follower) const {
    return replica_.core_->is_caught_up(follower);
}

bool service_port::can_change_members() const {
    return replica_.core_->can_change_membership();
}

std::optional<zab::membership> service_port::with_quorum(zab::membership next) const {
    next = replica_.core_->with_storages(std::move(next));
    return replica_.core_->could_decide(next) ? std::optional{std::move(next)} : std::nullopt;
}

/// A new server raises the quorum, so its storage must be in the change for its vote to count.
bool service_port::invite(const zab::membership& wanted) {
    const bool has_quorum = with_quorum(wanted).has_value();
    const auto is_ready = [&](server_id id) {
        return has_quorum && replica_.core_->linked_storages().contains(id);
    };
    return replica_.member_changes_.outsiders().invite(wanted, is_ready, time_of_input().monotonic);
}

void service_port::propose_members(const write_request& asked, zab::membership next) {
    const zxid at = replica_.core_->propose_membership(asked.from, std::move(next));
    replica_.note_proposal(asked.body.size());
    log(log_level::info,
        "reconfiguration proposed zxid=0x{:x} session=0x{:x} server={}",
        at.value,
        asked.request.session.value,
        asked.from.server.value);
}

bool service_port::begin_hand_over(server_id to) {
    return replica_.begin_hand_over(to);
}

void service_port::send(server_id to, bytes frame) {
    replica_.pending_.peers.push_back({to, std::move(frame)});
}

void service_port::audit(audit_event what) {
    replica_.pending_.audit.push_back(std::move(what));
}

} // namespace conclave::replica
