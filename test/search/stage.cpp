#include "test/search/stage.hpp"

#include "test/search/meter.hpp"
#include "test/support/wire_client.hpp"

#include <conclave/assert.hpp>

namespace conclave::search {

namespace {

constexpr std::size_t megabyte = std::size_t{1} << 20U;
constexpr std::uint64_t work_per_phase = 150'000'000;

// The network passes no more than this in one batch.
constexpr std::size_t connection_count_max = 128;
constexpr std::size_t read_size_max = std::size_t{64} << 10U;
constexpr std::size_t end_count_max = 256;

/// The limits of memory are an eighth of those of the smallest server, so that plays reach them.
core::settings make_settings(bool has_leader, std::uint64_t boot) {
    core::settings made;
    made.boot = boot;
    for (std::uint32_t id = 1; id <= (has_leader ? 0 : 3); ++id) {
        made.ensemble.members.emplace_back().id = server_id{id};
    }
    made.preparation.extended_types = true;
    made.preparation.enforce_quota = true;
    made.flow.dirty_backlog_max = made.flow.swept_page_size_max = 4 * megabyte;
    made.flow.uncommitted_size_max = 8 * megabyte;
    made.flow.watch_size_max = 16 * megabyte;
    made.flow.write_row_count_max /= 8;
    made.turns.read_size_max = 4 * megabyte;
    made.checkpoint.dirty_size_max = 2 * megabyte;
    made.keys.unfinished_size_max = 2 * megabyte;
    made.keys.lock_size_max = made.keys.delayed_size_max = 16 * megabyte;
    made.keys.unsent_answers_max = 4 * megabyte;
    return made;
}

} // namespace

void stage::disk_tables::refresh() {
    const metering off{false};
    stored.refresh();
}

stage::stage(trouble meanwhile, costs& found) : trouble_(meanwhile), found_(found) {
    start();
    settle();
}

void stage::start() {
    const metering on;
    server_ = std::make_unique<core::server>(
        make_settings(trouble_ != trouble::no_leader, 1 + log_.size()), tables_
    );
    const auto save = [this] {
        server_->save_long_replay([this](const rows::change_set& changes) {
            const metering off{false};
            tables_.stored.commit(changes);
            return true;
        });
        work_before_ = counted.work; // no client waits yet
    };
    for (const zab::log_record& each : log_) {
        CONCLAVE_ASSERT(server_->recover(each, save).has_value());
    }
    server_->start(now_);
    work_before_ = counted.work;
}

bool stage::has(trouble which) const {
    return trouble_ == which && (phase_ == phase::action || phase_ == phase::departure);
}

void stage::begin(phase next) {
    settle();
    phase_ = next;
}

void stage::settle() {
    for (const std::uint64_t end = counted.work + work_per_phase;
         counted.work < end && !has_crashed_ && run_batch();) {
    }
}

void stage::pass_time(std::chrono::seconds duration) {
    constexpr std::chrono::milliseconds step{500};
    const std::uint64_t work_end = counted.work + work_per_phase;
    for (const auto end = now_.monotonic + duration;
         now_.monotonic < end && counted.work < work_end;) {
        now_.monotonic += step;
        now_.wall_ms += step.count();
        reports_.emplace_back([this] { server_->on_tick(now_); });
        settle();
    }
}

void stage::finish() {
    begin(trouble_ == trouble::crash ? phase::replay : phase::departure);
    frames_.clear();
    unread_calls_.clear();
    if (phase_ == phase::replay) {
        reports_.clear();
        sessions_.clear();
        calls_.clear();
        server_.reset();
        has_crashed_ = false;
        counted.heap_peak = counted.heap;
        counted.work_max = UINT64_MAX;
        start();
    }
    settle();
}

void stage::note_costs() {
    cost& worst = found_.at(static_cast<std::size_t>(phase_));
    worst.stretch = std::max(worst.stretch, counted.work - work_before_);
    worst.heap =
        std::max(worst.heap, counted.heap_peak - std::min(counted.heap_peak, priced_size_));
    work_before_ = counted.work;
    counted.heap_peak = counted.heap;
}

// ---- clients ----

zookeeper::connection_id stage::open_session() {
    const auto opened = server_->zookeeper().on_connect({"127.0.0.1", 1}, now_);
    sessions_.insert(opened);
    send(opened, test::connect_frame(30'000));
    return opened;
}

void stage::send(zookeeper::connection_id from, bytes_view frame) {
    if (frame.size() < megabyte && sessions_.contains(from)) { // `jute.maxbuffer`
        jute::writer{frames_[from].all}(frame);
    }
}

kv::call_id stage::call(std::uint32_t connection, kv::method what, bytes request) {
    const kv::call_id id{connection, ++stream_count_};
    unread_calls_[connection].push_back({id, what, std::move(request)});
    return id;
}

void stage::send(kv::call_id on, bytes message) {
    unread_calls_[on.connection].push_back({on, std::nullopt, std::move(message)});
}

// ---- a batch ----

/// @return false if nothing has happened
bool stage::run_batch() {
    constexpr std::uint64_t runaway_work = 200'000'000;
    counted.work_max = counted.work + runaway_work;
    bool has_worked = !reports_.empty();
    for (const std::function<void()>& each : std::exchange(reports_, {})) {
        const metering on;
        each();
    }
    has_worked |= give_frames();
    has_worked |= give_calls();
    has_worked |= phase_ == phase::departure && give_ends();
    if (const metering on; server_->has_work()) {
        server_->on_idle(now_);
        has_worked = true;
    }
    take_outputs();
    now_.monotonic += std::chrono::microseconds{100};
    return has_worked || !reports_.empty();
}

bool stage::give_frames() {
    std::size_t count = 0;
    for (auto each = frames_.begin(); each != frames_.end() && count < connection_count_max;) {
        unread_frames& unread = each->second;
        const bytes_view offered = bytes_view{unread.all}.substr(unread.offset);
        const std::size_t left_size = [&] {
            const metering on;
            return server_->zookeeper().on_frames(each->first, offered, now_).size();
        }();
        count += left_size != offered.size() ? 1 : 0;
        unread.offset = unread.all.size() - left_size;
        each = left_size == 0 ? frames_.erase(each) : std::next(each);
    }
    return count != 0;
}

bool stage::give_calls() {
    constexpr std::size_t header_size = 32;
    etcd::service& keys = server_->etcd();
    const auto try_give = [&](const unread_call& next) {
        const metering on;
        const kv::call begun{next.id, next.what.value_or(kv::method{}), next.content};
        if (next.what ? !keys.wants_call(begun) : !keys.wants_message(next.id)) {
            return false;
        }
        next.what ? static_cast<void>(keys.on_calls({&begun, 1}, now_))
                  : keys.on_call_message(next.id, next.content, now_);
        return true;
    };
    std::size_t count = 0;
    for (auto each = unread_calls_.begin();
         each != unread_calls_.end() && count < connection_count_max;) {
        std::deque<unread_call>& unread = each->second;
        std::size_t size = 0;
        for (; size < read_size_max && !unread.empty() && try_give(unread.front());
             unread.pop_front()) {
            size += header_size + unread.front().content.size();
            if (unread.front().what) {
                calls_.insert(unread.front().id);
            }
        }
        count += size != 0 ? 1 : 0;
        each = unread.empty() ? unread_calls_.erase(each) : std::next(each);
    }
    return count != 0;
}

bool stage::give_ends() {
    std::size_t count = 0;
    for (; count < connection_count_max && !sessions_.empty(); ++count) {
        const zookeeper::connection_id gone = sessions_.extract(sessions_.begin()).value();
        const metering on;
        server_->zookeeper().on_disconnect(gone);
    }
    for (; count < end_count_max && !calls_.empty(); ++count) {
        const kv::call_id gone = calls_.extract(calls_.begin()).value();
        const metering on;
        server_->etcd().on_call_gone(gone, now_);
    }
    return count != 0;
}

void stage::take_outputs() {
    constexpr std::size_t size_per_connection = 4096;
    constexpr std::size_t size_per_call = 1024;
    core::outputs out;
    {
        const metering on;
        server_->take_outputs(out, now_);
    }
    priced_size_ = std::max(
        priced_size_,
        allowed_size_ + sessions_.size() * size_per_connection + calls_.size() * size_per_call
    );
    note_costs();

    for (const zookeeper::client_output& each : out.clients) {
        if (each.close && sessions_.erase(each.to) != 0) {
            frames_.erase(each.to);
            reports_.emplace_back([this, to = each.to] { server_->zookeeper().on_disconnect(to); });
        } else if (each.has_more && !has(trouble::no_reading)) {
            reports_.emplace_back([this, to = each.to] { server_->zookeeper().go_on(to, now_); });
        }
    }
    for (const kv::call_output& each : out.calls) {
        const bool is_reported = !each.end || each.size() >= kv::large_answer_size;
        if (is_reported && each.size() != 0 && !has(trouble::no_reading)) {
            reports_.emplace_back([this, to = each.to, size = each.size()] {
                server_->etcd().on_call_sent(to, size, now_);
            });
        }
        if (each.end) {
            calls_.erase(each.to);
        }
    }
    for (zab::log_record each : out.records) { // copies, because the log is no heap of the core
        each.what = each.what != nullptr ? std::make_shared<const zab::entry>(*each.what) : nullptr;
        log_.push_back(std::move(each));
    }
    if (!out.records.empty() && !has(trouble::stalled_log)) {
        reports_.emplace_back([this, done = out.operation] { server_->on_persisted(done, now_); });
    }
    has_crashed_ = out.checkpoint != nullptr && has(trouble::crash);
    if (out.checkpoint != nullptr && !has_crashed_) {
        tables_.stored.commit(*out.checkpoint);
        // Another thread frees the rows.
        reports_.emplace_back([this, saved = out.checkpoint] { server_->on_checkpoint(true, now_); }
        );
    }
}

} // namespace conclave::search
