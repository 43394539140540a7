#include "server/daemon/etcd_snapshots.hpp"

#include "server/core/etcd/kv/messages/call_shares.hpp"
#include "server/daemon/snapshot_messages.hpp"
#include "server/ports/admin/api/backup_coverage.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

etcd_snapshots::etcd_snapshots(
    storage& disk,
    core::server& server,
    last_backup& last,
    boost::asio::io_context& core,
    std::function<replica::instant()> begin_input
)
    : disk_(disk)
    , server_(server)
    , last_backup_(last)
    , core_(core)
    , begin_input_(std::move(begin_input))
    , timer_(core) {}

void etcd_snapshots::after_batch(std::vector<kv::call_output>& answers) {
    constexpr std::size_t count_max = 8;
    for (const kv::call_id each : server_.etcd().take_snapshot_calls()) {
        if (transfers_.size() == count_max && !try_make_room(each)) {
            answers.push_back({each, {}, nullptr, kv::error::too_many_requests});
            continue;
        }
        if (transfers_.empty()) {
            start_timer();
        }
        const auto now = std::chrono::steady_clock::now();
        // A server with a leader admits the call only after a barrier.
        const bool counts =
            admin::counts_as_backup(server_, admin::backup_content::keys, server_.is_serving());
        transfers_.emplace(each, transfer{server_.last_applied(), now, now, counts});
    }
    std::move(output_.begin(), output_.end(), std::back_inserter(answers));
    output_.clear();
}

/// Ends a transfer whose client has stalled, or one of a connection that has many.
bool etcd_snapshots::try_make_room(kv::call_id newcomer) {
    constexpr std::chrono::seconds silence_max{5};
    const auto now = std::chrono::steady_clock::now();
    std::optional<kv::call_id> stalled;
    kv::call_shares shares;
    for (const auto& [id, each] : transfers_) {
        shares.set(id, 1);
        if (each.unsent_size > 0 && now - each.last_progress >= silence_max) {
            stalled = id;
        }
    }
    const auto yielding = stalled ? stalled : shares.yielding_to(newcomer, 1);
    if (yielding) {
        output_.push_back({*yielding, {}, nullptr, kv::error::too_many_requests});
        transfers_.erase(*yielding);
    }
    return yielding.has_value();
}

void etcd_snapshots::start_timer() {
    constexpr std::chrono::milliseconds interval{20};
    timer_.expires_after(interval);
    timer_.async_wait([this](const boost::system::error_code& cancelled) {
        if (!cancelled && !transfers_.empty()) {
            review_transfers();
            if (std::ranges::any_of(transfers_, [this](const auto& each) {
                    return can_open(each.second);
                })) {
                review_between_checkpoints();
            }
            start_timer();
        }
    });
}

void etcd_snapshots::review_transfers() {
    constexpr std::chrono::seconds stall_max{60};
    for (auto next = transfers_.begin(); next != transfers_.end();) {
        auto& [id, each] = *next;
        const bool is_stalled = std::chrono::steady_clock::now() - each.last_progress > stall_max;
        const kv::error failed = is_stalled ? kv::error::timeout : try_open(id, each);
        if (failed == kv::error::none) {
            ++next;
        } else {
            output_.push_back({id, {}, nullptr, failed});
            next = transfers_.erase(next);
            begin_input_();
        }
    }
}

void etcd_snapshots::review_between_checkpoints() {
    if (!std::exchange(awaits_checkpoint_end_, true)) {
        disk_.between_checkpoints([this] {
            awaits_checkpoint_end_ = false;
            review_transfers();
        });
    }
}

bool etcd_snapshots::can_open(const transfer& which) const {
    return !which.source && server_.newest_checkpoint().at >= which.needed;
}

kv::error etcd_snapshots::try_open(kv::call_id id, transfer& which) {
    if (!which.source && !can_open(which)) {
        server_.request_checkpoint(begin_input_()); // which also speeds up a running checkpoint
    }
    if (!can_open(which) || disk_.is_writing_checkpoint()) {
        return kv::error::none;
    }
    auto view = disk_.checkpoint().open_view();
    if (!view) {
        log(log_level::warning, "snapshot for an etcd client failed: {}", view.error().text);
        return kv::error::unhealthy;
    }
    which.source = std::make_shared<snapshot_messages>(id, *std::move(view), which.needed, disk_);
    read_more(id, which);
    return kv::error::none;
}

void etcd_snapshots::read_more(kv::call_id id, transfer& which) {
    which.last_progress = std::chrono::steady_clock::now();
    if (which.last_message) {
        return finish_if_sent(id, which);
    }
    if (!which.source || which.is_reading || which.unsent_size > snapshot_messages::read_size) {
        return;
    }
    which.is_reading = true;
    boost::asio::post(reader_ ? *reader_ : reader_.emplace(1), [this, id, source = which.source] {
        boost::asio::post(core_, [this, id, messages = source->next()]() mutable {
            on_read(id, std::move(messages));
        });
    });
}

void etcd_snapshots::finish_if_sent(kv::call_id id, transfer& which) {
    if (which.unsent_size > 0 || std::exchange(which.is_reading, true)) {
        return;
    }
    boost::asio::post(*reader_, [this, id, counts = which.counts_as_backup] {
        if (counts) {
            last_backup_.record();
        }
        boost::asio::post(core_, [this, id] {
            if (auto ended = transfers_.extract(id)) {
                output_.push_back(*std::move(ended.mapped().last_message));
                begin_input_();
            }
        });
    });
}

void etcd_snapshots::on_read(kv::call_id id, std::vector<kv::call_output> messages) {
    const auto found = transfers_.find(id);
    if (found == transfers_.end()) {
        return;
    }
    if (!messages.empty() && messages.back().end == kv::error::none) {
        found->second.last_message = std::move(messages.back());
        messages.pop_back();
    }
    const bool is_over = !messages.empty() && messages.back().end;
    found->second.is_reading = false;
    if (found->second.source->is_too_old()) {
        return await_newer_checkpoint(found->second);
    }
    for (kv::call_output& each : messages) {
        found->second.unsent_size += each.message.size();
        output_.push_back(std::move(each));
    }
    if (is_over) {
        transfers_.erase(found);
    } else {
        read_more(id, found->second);
    }
    begin_input_(); // the end of the batch sends the output
}

/// A long order may have been finished and acknowledged after the checkpoint, without a new zxid.
void etcd_snapshots::await_newer_checkpoint(transfer& which) {
    which.source.reset();
    which.last_progress = which.begun; // the call ends in time if no checkpoint succeeds
    server_.request_checkpoint(begin_input_());
}

void etcd_snapshots::on_sent(kv::call_id of, std::size_t size) {
    if (const auto found = transfers_.find(of); found != transfers_.end()) {
        found->second.unsent_size -= std::min(size, found->second.unsent_size);
        read_more(of, found->second);
    }
}

} // namespace conclave
