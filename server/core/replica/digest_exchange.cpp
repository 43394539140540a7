#include "server/core/replica/digest_exchange.hpp"

#include <algorithm>
#include <utility>

namespace conclave::replica {

void digest_exchange::on_applied(zxid at) {
    if (!divergence_detector::compares_at(at)) {
        return;
    }
    partial_digest& added = late_digests_.emplace_back(at, partial_digest{}).second;
    for (service* each : services_) {
        each->add_digest(added);
    }
    note_whole_digests();
}

void digest_exchange::on_entry_finished(const service& by) {
    const std::optional<zxid> unfinished = by.unfinished().oldest;
    for (auto& [at, each] : late_digests_) {
        if (unfinished && at >= *unfinished) {
            break;
        }
        if (std::erase(each.missing, &by) != 0) {
            each.sum += by.digest();
        }
    }
    note_whole_digests();
}

void digest_exchange::on_entries_dropped(const service& by) {
    std::erase_if(late_digests_, [&](const auto& each) {
        return std::ranges::contains(each.second.missing, &by);
    });
    note_whole_digests();
}

void digest_exchange::note_whole_digests() {
    for (; !late_digests_.empty() && late_digests_.front().second.missing.empty();
         late_digests_.pop_front()) {
        detector_.note(late_digests_.front().first, late_digests_.front().second.sum);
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
