/// Connections take turns, and work that takes more than one turn continues here (decision 15).
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/budget_delays.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/statistics.hpp"
#include "server/core/zookeeper/service/watch_events.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::zookeeper {

// ---- input ----

bool request_flow::wants_frame(connection_id from, bytes_view frame) const {
    const connection* const sender = clients_.find(from);
    if (sender == nullptr) {
        return true;
    }
    if (sender->account.awaits == replica::account::wait::rows) {
        return false;
    }
    if (sender->phase == connection_phase::awaiting_handshake) {
        return frame.empty() || host_.room().accepts(replica::work::small_write);
    }
    if (sender->is_delayed) { // reading on lets its pings be answered
        return host_.place().is_serving() && turns_.allowance(sender->account) != 0 &&
               delays_.has_room(from);
    }
    return can_take(*sender, frame);
}

/// Parks the connection if that is none. @return the number of the first frames that can be
/// answered without the disk
std::size_t request_flow::count_warm(connection& from, std::span<const bytes_view> frames) {
    std::array<bytes_view, rows::prefetch_count_max> paths;
    for (std::size_t index = 0; index < frames.size(); ++index) {
        request_header header;
        jute::reader in{frames[index]};
        in(header);
        paths.at(index) = path_of_request(header.type, in.rest());
    }
    const replica::disk_scope disk{turns_, from.account, nodes().turn()};
    const rows::key_marks on_disk = nodes().prefetch({paths.data(), frames.size()});
    std::size_t count = nodes().turn().pause_if(on_disk[0]) ? 0 : 1;
    while (count != 0 && count < frames.size() && !on_disk[count]) {
        ++count;
    }
    return count;
}

bool request_flow::can_take(const connection& from, bytes_view frame) const {
    constexpr std::size_t small_content_size_max = std::size_t{32} << 10U;
    constexpr std::size_t share_count = 64; // so many connections can fill `outstanding_max`
    if ((!host_.place().is_serving() && !from.is_local) ||
        from.phase == connection_phase::catching_up || turns_.allowance(from.account) == 0) {
        return false;
    }
    const limit_settings& limits = settings_.limits;
    if (!from.events.empty() && from.outbox.size() >= limits.replies_at_once_max) {
        return false;
    }
    const request_queue& waiting = from.waiting;
    if (!waiting.empty() && (waiting.size() >= limits.waiting_per_connection_max ||
                             waiting.deferred_count() >= limits.deferred_per_connection_max ||
                             waiting.content_size() >= limits.waiting_content_max ||
                             (waiting.size() * share_count > limits.outstanding_max &&
                              host_.write_count() > limits.outstanding_max))) {
        return false;
    }
    request_header header;
    jute::reader{frame}(header);
    // Frames that are not taken stay in the buffers of the network, which have a common limit.
    const bool is_large = waiting.content_size() + frame.size() > small_content_size_max;
    if (is_large && !waiting.empty() && waiting_size_ > turns_.limits().read_size_max) {
        return false;
    }
    if (frame.size() < header_size || !is_write(header.type)) {
        return !is_large || !turns_.is_memory_exhausted();
    }
    // A deferred write would make all later ones wait for each other's commit.
    return !waiting.holds_back_writes() && !from.is_held_back &&
           host_.takes_write(service_, from.account, frame.size());
}

/// While an entry is partly applied, a read sees the state before it. So it must not look at what
/// that entry has changed.
bool request_flow::may_read_now(opcode type, bytes_view body) const {
    return !applying_ || !is_read(type) || !may_see_part(nodes(), type, body, applying_->at);
}

// ---- steps ----

std::size_t request_flow::allowance_of(const connection& which) const {
    return &which == borrower_ ? turns_.applying_steps() : turns_.allowance(which.account);
}

void request_flow::spend(connection& by, std::size_t steps, opcode type, bytes_view body) {
    if (&by == borrower_) {
        rows::spend(turns_.applying_steps(), steps);
        turns_.charge(by.account, steps);
    } else {
        turns_.spend(by.account, steps);
    }
    if (profile_.count(steps)) {
        statistics_.sample(by, path_of_request(type, body), is_write(type));
    }
}

// ---- turns ----

void request_flow::take_turn(connection& of) {
    events_.take_turn(of);
    long_reads_.contains(of.id) ? continue_read(of) : drain(of);
}

// ---- long reads ----

/// @return true if the read may be finished
bool request_flow::work_on(connection& of, long_read& read, opcode type, bytes_view body) {
    const read_context context = context_for(of);
    reading now{context, of, of.outbox};
    const std::size_t size_before = of.outbox.size();
    const replica::turn_limits& limits = turns_.limits();
    const std::size_t granted =
        std::min(std::max(allowance_of(of), limits.light_steps), limits.connection_steps);
    std::size_t steps = granted;
    using urgency = replica::disk_scope::urgency;
    const replica::disk_scope disk{
        turns_, of.account, nodes().turn(), &of == borrower_ ? urgency::of_all : urgency::own};
    bool is_done = false;
    if (!contain("reading nodes", [&] { is_done = read.work(now, steps); })) {
        of.outbox.resize(size_before);
        clients_.close_after_output(of);
    }
    if (of.outbox.size() != size_before) {
        clients_.mark_output(of);
    }
    spend(of, 1 + now.node_steps + granted - steps, type, body);
    if (disk.has_paused() && &of == borrower_) { // its own reads from disk have filled the batch
        turns_.applying_steps() = 0;
    }
    return is_done;
}

void request_flow::continue_read(connection& of) {
    if (of.close_after_output) {
        return end_long_read(of);
    }
    long_read& read = *long_reads_.at(of.id);
    const opcode type = of.waiting.front().header.type;
    const bytes_view body = bytes_view{of.waiting.front().content}.substr(header_size);
    const bool may_finish = may_read_now(type, body);
    if (read.needs_stable_state() && may_finish && holder_ == connection_id{}) {
        holder_ = of.id;
    }
    turns_.resize_read(of.account, of.account.read_size, read.size() + 2 * body.size());
    const bool may_work = !read.needs_stable_state() || holder_ == of.id;
    // Only a read that can work may overdraw, or the holder of the state would wait for it.
    if (may_work && &of != borrower_ && !turns_.may_grow(of.account)) {
        return;
    }
    if (!may_work || !work_on(of, read, type, body) || !may_finish) {
        return turns_.await_turn(of.account);
    }
    const waiting_request request = pop(of);
    keeper_.note_activity(of); // kazoo sends no ping as long as replies arrive
    const turn at{request.arrived, request.decoding, true};
    reply_to_read(of, request.header, bytes_view{request.content}.substr(header_size), at, &read);
    end_long_read(of);
    drain(of);
}

void request_flow::end_long_read(connection& of) {
    long_reads_.erase(of.id);
    turns_.end_read(of.account, of.account.read_size);
    holder_ = holder_ == of.id ? connection_id{} : holder_;
}

/// Two kinds of reads must precede an entry: one that holds the state, and those that were asked
/// before the write. All writes wait for them, so they get the steps of the entry.
/// @return false if these did not suffice
bool request_flow::finish_reads_before(const replica::own_write* own) {
    const auto lend_to = [this](connection& reader) {
        borrower_ = &reader;
        long_reads_.contains(reader.id) ? continue_read(reader) : drain(reader);
        borrower_ = nullptr;
    };
    const auto must_precede = [](const connection& writer) {
        using state = waiting_request::state;
        return writer.account.awaits != replica::account::wait::none &&
               !writer.close_after_output && !writer.awaits_session() && !writer.waiting.empty() &&
               (writer.waiting.front().is == state::running ||
                writer.waiting.front().is == state::deferred);
    };
    connection* const writer = own != nullptr ? clients_.find(connection_id{own->client}) : nullptr;
    const auto next_reader = [&]() -> connection* {
        if (holder_ != connection_id{}) {
            return clients_.find(holder_);
        }
        return writer != nullptr && must_precede(*writer) ? writer : nullptr;
    };
    while (connection* const reader = next_reader()) {
        if (turns_.applying_steps() == 0) {
            return false;
        }
        if (reader->id == holder_ && must_yield(*reader)) {
            holder_ = {};
            continue;
        }
        const std::size_t granted = turns_.applying_steps();
        lend_to(*reader);
        lent_step_count_ += granted - turns_.applying_steps();
    }
    lent_step_count_ = 0;
    return true;
}

/// The entries of all tenants wait for the holder. So a very long multiRead begins again after the
/// entry, until its own client has waited too long.
bool request_flow::must_yield(const connection& holder) const {
    constexpr std::size_t lent_step_count_max = 40'000;
    constexpr std::chrono::seconds patience{2};
    const waiting_request& read = holder.waiting.front();
    return turns_.is_crowded() && lent_step_count_ > lent_step_count_max &&
           read.header.type == opcode::multi_read && now_.monotonic < read.arrived + patience;
}

/// @return the steps
std::size_t request_flow::correct_long_reads(event_type type, bytes_view path) {
    listings_.on_event(nodes(), type, path);
    for (const auto& [id, each] : long_reads_) {
        each->on_event(nodes(), type, path);
    }
    return long_reads_.size() / 4;
}

} // namespace conclave::zookeeper
