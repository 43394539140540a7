#include "server/ports/net/zookeeper/delivery_writer.hpp"

#include "server/ports/net/zookeeper/client_connection.hpp"

#include <utility>

namespace conclave::net {

void delivery_writer::apply(std::vector<delivery>& batch) {
    for (delivery& each : batch) {
        if (each.to->enqueue(std::move(each.frames))) {
            senders_.push_back(each.to.get());
        }
    }
    // A single `send` costs less than a submission.
    if (senders_.size() > 1 && ring_.is_available()) {
        send_together();
    }
    senders_.clear();
    for (const delivery& each : batch) {
        each.to->apply(each.to, each.next, each.tells_room);
    }
    batch.clear();
}

void delivery_writer::send_together() {
    for (const client_connection* each : senders_) {
        messages_.push_back(each->unsent());
    }
    ring_.send(messages_);
    for (std::size_t index = 0; index < senders_.size(); ++index) {
        senders_[index]->on_sent(messages_[index].sent_size);
    }
    messages_.clear();
}

} // namespace conclave::net
