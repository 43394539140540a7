/// Digests of the state on their way between the detector and the other servers.
#include "server/core/replica/replica.hpp"

#include <utility>

namespace conclave::replica {

/// An unfinished order has a part in the digest of its place, which is noted when it is finished.
void replica::note_digest() {
    if (!divergence_detector::compares_at(last_applied())) {
        return;
    }
    if (unfinished_orders_.empty()) {
        divergence_.note(last_applied(), state_.digest());
    } else {
        late_digests_.push_back({last_applied(), state_.nodes().current_digest()});
    }
}

/// Notes those that the order which was just finished had held up.
void replica::note_late_digests() {
    while (!late_digests_.empty() && late_digests_.front().at <= orders_finished_up_to()) {
        digest_point next = late_digests_.front();
        late_digests_.pop_front();
        next.value += state_.keys().digest();
        divergence_.note(next.at, next.value);
    }
}

/// Once per batch of inputs.
void replica::compare_digests() {
    if (!divergence_.take_news() || !is_serving()) {
        return;
    }
    if (is_leading()) {
        act_on(divergence_.compare(core_->members().stable, core_->current_epoch(), now_.monotonic)
        );
    } else if (std::optional<digests_message> news = divergence_.report(core_->current_epoch())) {
        send(core_->leader(), *std::move(news));
    }
}

void replica::on_digests(server_id from, const digests_message& what) {
    if (!is_leading() || what.in != core_->current_epoch()) {
        return;
    }
    divergence_.learn(from, what.points);
    act_on(divergence_.compare(core_->members().stable, core_->current_epoch(), now_.monotonic));
}

void replica::on_divergence(server_id from, const divergence_message& what) {
    if (is_following() && from == core_->leader() && what.in == core_->current_epoch()) {
        act_on({{}, divergence_.on_notice(what)});
    }
}

void replica::act_on(const divergence_detector::findings& found) {
    for (const divergence_detector::notice& each : found.notices) {
        send(each.to, each.what);
    }
    if (!found.own_divergence.empty()) {
        core_->withdraw(found.own_divergence);
    }
}

} // namespace conclave::replica
