#include "server/core/replica/digest_exchange.hpp"

#include <utility>

namespace conclave::replica {

void digest_exchange::on_applied(zxid at) {
    if (!divergence_detector::compares_at(at)) {
        return;
    }
    rows::digest sum;
    bool is_whole = true;
    for (const service* each : services_) {
        if (each->unfinished().oldest) {
            is_whole = false;
        } else {
            sum += each->digest();
        }
    }
    is_whole ? detector_.note(at, sum) : late_digests_.push_back({at, sum});
}

void digest_exchange::on_entry_finished(const service& by) {
    const std::optional<zxid> unfinished = by.unfinished().oldest;
    while (!late_digests_.empty() && (!unfinished || late_digests_.front().at < *unfinished)) {
        digest_point next = late_digests_.front();
        late_digests_.pop_front();
        next.value += by.digest();
        detector_.note(next.at, next.value);
    }
}

void digest_exchange::end_batch() {
    detector_.stop_if_undecided();
    if (!detector_.take_news() || !host_.place().is_serving()) {
        return;
    }
    if (host_.place().is_leading) {
        compare();
    } else if (std::optional<digests_message> news = detector_.report(core_->current_epoch())) {
        host_.send(core_->leader(), encode_message(*news));
    }
}

void digest_exchange::on_digests(server_id from, const digests_message& what) {
    if (!host_.place().is_leading || what.in != core_->current_epoch()) {
        return;
    }
    detector_.learn(from, what.points);
    compare();
}

void digest_exchange::compare() {
    const time_point now = host_.time_of_input().monotonic;
    act_on(detector_.compare(core_->members().stable, core_->current_epoch(), now));
}

void digest_exchange::on_divergence(server_id from, const divergence_message& what) {
    if (host_.place().is_following && from == core_->leader() &&
        what.in == core_->current_epoch()) {
        act_on({{}, detector_.on_notice(what)});
    }
}

void digest_exchange::act_on(const divergence_detector::findings& found) {
    for (const divergence_detector::notice& each : found.notices) {
        host_.send(each.to, encode_message(each.what));
    }
    if (!found.own_divergence.empty()) {
        core_->withdraw(found.own_divergence);
    }
}

} // namespace conclave::replica
