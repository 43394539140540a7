/// Writes that got no reply, and until when they may take effect (decision 14).
#include "test/simulation/ensemble/client.hpp"

#include <utility>

namespace conclave::ensemble {

void client::note_unanswered_writes() {
    for (const asked_request& each : waiting_) {
        if (each.tag != 0) {
            in_doubt_.push_back({tag_owner(), each.tag, {}});
        }
    }
}

void client::decide_unanswered_writes(zxid answered_at) {
    for (unanswered_write& each : std::exchange(in_doubt_, {})) {
        ++reached_.writes_left_for_resumption;
        each.latest_effect = answered_at;
        decided_.push_back(each);
    }
}

void client::on_orderly_stop() {
    for (const asked_request& each : waiting_) {
        if (each.tag != 0) {
            ++reached_.writes_refused_by_stop;
            decided_.push_back({tag_owner(), each.tag, {}});
        }
    }
}

void client::check_unanswered_writes() const {
    for (const unanswered_write& each : decided_) {
        const zxid effect = history_.effect_of(each.owner, each.tag);
        if (effect <= each.latest_effect) {
            continue;
        }
        if (each.latest_effect == zxid{}) {
            violated(
                "D2: write {} of {} took effect at 0x{:x}, and its server stopped without a reply",
                each.tag,
                name(),
                effect.value
            );
        }
        violated(
            "D1: write {} of {} took effect at 0x{:x}, after a later request was answered at "
            "0x{:x}",
            each.tag,
            name(),
            effect.value,
            each.latest_effect.value
        );
    }
}

} // namespace conclave::ensemble
