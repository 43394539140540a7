/// Connections take turns, and work that takes more than one turn continues here (decision 15).
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/service.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::zookeeper {

namespace {

constexpr std::size_t steps_per_miss = 100;

/// Rows may be evicted before they are used, or find no place in the queue of the disk. A report
/// does not count while the client waits in that queue.
constexpr unsigned fruitless_count_max = 256;

} // namespace

// ---- input ----

bool service::wants_frame(connection_id from, bytes_view frame) const {
    const connection* const sender = clients_.find(from);
    if (sender == nullptr) {
        return true;
    }
    if (sender->phase == connection_phase::awaiting_handshake) {
        return frame.empty() || !host_.is_exhausted();
    }
    if (sender->is_delayed) { // reading on lets its pings be answered
        return host_.place().is_serving() && turns_.allowance(sender->turn) != 0 &&
               delayed_places_.at(from)->size < settings_.limits.waiting_content_max;
    }
    return can_take(*sender, frame);
}

rows::key_marks service::prefetch(connection_id from, std::span<const bytes_view> frames) const {
    std::array<bytes_view, rows::prefetch_count_max> paths;
    for (std::size_t index = 0; index < frames.size(); ++index) {
        request_header header;
        jute::reader in{frames[index]};
        in(header);
        paths.at(index) = path_of_request(header.type, in.rest());
    }
    const auto scope = nodes().fetch_for(rows::zookeeper_requester(from.value));
    return nodes().prefetch({paths.data(), frames.size()});
}

bool service::can_take(const connection& from, bytes_view frame) const {
    constexpr std::size_t share_count = 64; // so many connections can fill `outstanding_max`
    if ((!host_.place().is_serving() && !from.is_local) ||
        from.phase == connection_phase::catching_up || turns_.allowance(from.turn) == 0) {
        return false;
    }
    const limit_settings& limits = settings_.limits;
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
    if (frame.size() < header_size || !is_write(header.type)) {
        return true;
    }
    // A deferred write would make all later ones wait for each other's commit.
    return !waiting.holds_back_writes() && !from.is_held_back &&
           host_.takes_write(from.turn, frame.size(), from.write_size);
}

/// Their pings wait behind requests that this server does not take yet. That does not excuse a
/// client that does not read its replies.
void service::touch_unread_sessions() {
    const auto is_unread = [this](const connection& each) {
        if (each.phase != connection_phase::established || each.is_held_back) {
            return false;
        }
        const bool refuses_writes =
            each.waiting.holds_back_writes() ||
            turns_.has_enough_in_flight(each.turn, each.write_size, now_.monotonic);
        const bool logs_in =
            !each.waiting.empty() && is_authentication(each.waiting.front().header.type);
        return !logs_in && (refuses_writes || !can_take(each, {}));
    };
    for (const connection_id id : clients_.ids_that(is_unread)) {
        note_activity(*clients_.find(id));
    }
}

/// While an entry is partly applied, a read sees the state before it. So it must not look at what
/// that entry has changed.
bool service::may_read_now(opcode type, bytes_view body) const {
    return !applying_ || !is_read(type) || !may_see_part(nodes(), type, body, applying_->at);
}

// ---- steps ----

std::size_t service::allowance_of(const connection& which) const {
    return &which == borrower_ ? turns_.applying_steps() : turns_.allowance(which.turn);
}

void service::spend(connection& by, std::size_t steps, opcode type, bytes_view body) {
    if (&by == borrower_) {
        rows::spend(turns_.applying_steps(), steps);
        turns_.charge(by.turn, steps);
    } else {
        turns_.spend(by.turn, steps);
    }
    if (profile_.count(steps)) {
        sample(by, path_of_request(type, body), is_write(type));
    }
}

// ---- turns ----

bool service::has_work() const {
    const auto is_due = [this](const delayed_requests& each) {
        return may_release(each);
    };
    return !awaiting_turn_.empty() || !dropped_.empty() || watches_.is_counting() ||
           has_to_release_ || std::ranges::any_of(delayed_, is_due);
}

void service::work() {
    give_turns();
    release_delayed();
    if (has_to_release_) {
        release_pending();
    }
    std::size_t steps = turns_.limits().connection_steps;
    watches_.continue_count(steps);
    while (!dropped_.empty() && watches_.drop(dropped_.back(), steps)) {
        dropped_.pop_back();
    }
}

void service::drop_watches(connection_id gone) {
    if (std::size_t steps = turns_.limits().light_steps; !watches_.drop(gone, steps)) {
        dropped_.push_back(gone);
    }
}

void service::await_turn(connection& of) {
    if (!std::exchange(of.awaits_turn, true)) {
        awaiting_turn_.push_back(of.id);
    }
}

/// Precondition: a report of the disk will come. Until then `await_turn` has no effect.
void service::await_rows(connection& of) {
    if (!std::exchange(of.awaits_turn, true)) {
        awaiting_rows_.push_back(of.id);
    }
}

void service::on_rows_fetched() {
    awaiting_turn_.insert(awaiting_turn_.end(), awaiting_rows_.begin(), awaiting_rows_.end());
    awaiting_rows_.clear();
}

/// Those that get no turn keep their places before the others.
void service::give_turns() {
    if (awaiting_turn_.empty()) {
        return;
    }
    std::vector<connection_id> waiting = std::exchange(awaiting_turn_, {});
    std::erase_if(waiting, [this](connection_id id) {
        connection* const next = clients_.find(id);
        if (next != nullptr && allowance_of(*next) == 0) {
            return false;
        }
        if (next != nullptr) {
            next->awaits_turn = false;
            take_turn(*next);
        }
        return true;
    });
    awaiting_turn_.insert(awaiting_turn_.begin(), waiting.begin(), waiting.end());
}

void service::take_turn(connection& of) {
    long_reads_.contains(of.id) ? continue_read(of) : drain(of);
}

// ---- long reads ----

/// @return true if the read may be finished
bool service::work_on(connection& of, long_read& read, opcode type, bytes_view body) {
    const read_context context = context_for(of);
    reading now{context, of, of.outbox};
    const std::size_t size_before = of.outbox.size();
    const replica::turn_limits& limits = turns_.limits();
    const std::size_t granted =
        std::min(std::max(allowance_of(of), limits.light_steps), limits.connection_steps);
    std::size_t steps = granted;
    // A read that writes wait for does not wait aside. It takes a few rows from disk in each turn.
    const bool waits_aside = !read.needs_stable_state() && &of != borrower_ &&
                             read.fruitless_count < fruitless_count_max;
    const bool awaits_hold = read.needs_stable_state() && !context.is_held;
    now.disk = tree::disk_allowance{waits_aside || awaits_hold ? 0 : 1 + granted / steps_per_miss};
    const rows::requester client = rows::zookeeper_requester(of.id.value);
    const bool holds_writes = context.is_held || &of == borrower_;
    const auto scope = nodes().fetch_for(holds_writes ? rows::requester::server : client);
    const bool is_queued = read.fruitless_count != 0 && nodes().is_queued_for_disk(client);
    bool is_done = false;
    if (!contain("reading nodes", [&] { is_done = read.work(now, steps); })) {
        of.outbox.resize(size_before);
        clients_.close_after_output(of);
    }
    if (of.outbox.size() != size_before) {
        clients_.mark_output(of);
    }
    spend(of, 1 + granted - steps + now.disk.miss_count() * steps_per_miss, type, body);
    const bool pauses = waits_aside && now.disk.has_ended_turn();
    read.fruitless_count =
        pauses && steps == granted ? read.fruitless_count + (is_queued ? 0 : 1) : 0;
    if (pauses) {
        await_rows(of);
    }
    return is_done;
}

void service::continue_read(connection& of) {
    if (of.close_after_output) {
        return end_long_read(of.id);
    }
    long_read& read = *long_reads_.at(of.id);
    const opcode type = of.waiting.front().header.type;
    const bytes_view body = bytes_view{of.waiting.front().content}.substr(header_size);
    const bool may_finish = may_read_now(type, body);
    if (read.needs_stable_state() && may_finish && holder_ == connection_id{}) {
        holder_ = of.id;
    }
    const bool may_work = read.needs_stable_state()
                              ? holder_ == of.id
                              : &of == borrower_ || !lacks_memory_for(of.id, read);
    if (!may_work && !read.needs_stable_state() && !awaiting_rows_.empty()) {
        return await_rows(of); // so may the listing that has the memory
    }
    if (!may_work || !work_on(of, read, type, body) || !may_finish) {
        return await_turn(of);
    }
    const waiting_request request = of.waiting.pop();
    --waiting_count_;
    note_activity(of); // kazoo sends no ping as long as replies arrive
    const turn at{request.arrived, request.decoding, true};
    reply_to_read(of, request.header, bytes_view{request.content}.substr(header_size), at, &read);
    end_long_read(of.id);
    drain(of);
}

/// The largest listing always continues, and so do small ones.
bool service::lacks_memory_for(connection_id of, const long_read& read) const {
    constexpr std::size_t small_size_max = std::size_t{256} << 10U;
    if (read.size() < small_size_max) {
        return false;
    }
    std::size_t size = 0;
    bool is_largest = true;
    for (const auto& [id, each] : long_reads_) {
        size += each->size();
        is_largest = is_largest && (id == of || each->size() <= read.size());
    }
    return !is_largest && size > settings_.limits.listings_size_max;
}

void service::end_long_read(connection_id of) {
    long_reads_.erase(of);
    holder_ = holder_ == of ? connection_id{} : holder_;
}

/// Two kinds of reads must precede an entry: one that holds the state, and those that were asked
/// before the write. All writes wait for them, so they get the steps of the entry.
/// @return false if these did not suffice
bool service::finish_reads_before(const replica::own_write* own) {
    const auto lend_to = [this](connection& reader) {
        if (std::erase(awaiting_rows_, reader.id) != 0) {
            awaiting_turn_.push_back(reader.id);
        }
        borrower_ = &reader;
        take_turn(reader);
        borrower_ = nullptr;
    };
    const auto must_precede = [](const connection& writer) {
        using state = waiting_request::state;
        return writer.awaits_turn && !writer.close_after_output && !writer.waiting.empty() &&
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
        lend_to(*reader);
    }
    return true;
}

} // namespace conclave::zookeeper
