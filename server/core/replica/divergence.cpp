/// Digests of the state on their way between the detector and the other servers.
#include "server/core/replica/replica.hpp"

#include <utility>

namespace conclave::replica {

/// An unfinished entry has a part in the digest of its place, which is noted when it is finished.
void replica::note_digest() {
    if (!divergence_detector::compares_at(last_applied())) {
        return;
    }
    rows::digest sum;
    bool is_whole = true;
    for (const service* each : services_) {
        if (each->oldest_unfinished()) {
            is_whole = false;
        } else {
            sum += each->digest();
        }
    }
    is_whole ? divergence_.note(last_applied(), sum)
             : late_digests_.push_back({last_applied(), sum});
}

/// Notes those that the entry which was just finished had held up.
void replica::note_late_digests(const service& by) {
    const std::optional<zxid> unfinished = by.oldest_unfinished();
    while (!late_digests_.empty() && (!unfinished || late_digests_.front().at < *unfinished)) {
        digest_point next = late_digests_.front();
        late_digests_.pop_front();
        next.value += by.digest();
        divergence_.note(next.at, next.value);
    }
}

const std::deque<digest_point>& replica::digest_log() const {
    return divergence_.points();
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
        port_.send(core_->leader(), encode_message(*news));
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
        port_.send(each.to, encode_message(each.what));
    }
    if (!found.own_divergence.empty()) {
        core_->withdraw(found.own_divergence);
    }
}

} // namespace conclave::replica
