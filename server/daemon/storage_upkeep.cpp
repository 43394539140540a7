#include "server/daemon/storage_upkeep.hpp"

#include "server/core/rows/corrupt_state.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/post.hpp>

#include <utility>

namespace conclave {

storage_reports storage_upkeep::reports() {
    return {
        [this](zab::operation_id operation) { on_persisted(operation); },
        [this](bool succeeded) { on_checkpoint(succeeded); },
        [this] { post_space_review(); },
        [this](const std::string& problem) { on_damaged(problem); },
        [this](std::uint64_t size, std::uint64_t reserve) { loop_.limit_log_room(size, reserve); },
        [this] {
            loop_.on_rows_fetched();
        }};
}

void storage_upkeep::review() {
    // A backup that meets damage only fails.
    if (const std::string problem = storage_.is_witness() ? "" : storage_.checkpoint().met_damage();
        !problem.empty() && reported_damage_.empty()) {
        on_damaged_pages(problem);
    }
    if (storage_.review_upkeep(replica_)) {
        replica_.request_upkeep(loop_.begin_input());
    }
    review_space();
    report_disk();
}

void storage_upkeep::on_persisted(zab::operation_id operation) {
    loop_.on_persisted(operation);
    if (storage_.has_backlog()) {
        boost::asio::post(loop_.context(), [this] { storage_.submit_backlog(); });
    }
}

/// The map grows before the replica learns of the failure, and so before it tries again.
void storage_upkeep::on_checkpoint(bool succeeded) {
    if (storage_.wants_larger_map()) {
        boost::asio::post(loop_.context(), [this] { storage_.grow_map(); });
    }
    if (storage_.is_shrinking()) {
        boost::asio::post(loop_.context(), [this] { replica_.etcd().note_unfinished_shrinking(); });
    }
    post_space_review();
    loop_.on_checkpoint(succeeded);
    boost::asio::post(loop_.context(), [this] { storage_.open_waiting_readers(); });
}

void storage_upkeep::on_damaged(const std::string& problem) {
    boost::asio::post(loop_.context(), [problem] { throw rows::corrupt_state{problem}; });
}

/// A server without another copy of the data is more useful with most of them than stopped.
void storage_upkeep::on_damaged_pages(const std::string& problem) {
    if (replica_.has_other_voters()) {
        return drain_clients_([problem] { throw rows::corrupt_state{problem}; });
    }
    replica_.etcd().maintenance().note_damage();
    if (std::exchange(reported_damage_, problem) != problem) {
        log(log_level::error,
            "{}. The server stops when a request needs that part. {}",
            problem,
            advice_);
    }
}

scrub_reports storage_upkeep::reports_of_scrub() {
    return {
        [this](const std::string& problem) {
            boost::asio::post(loop_.context(), [this, problem] { on_damaged_pages(problem); });
        },
        [this](const std::string& problem) { on_damaged(problem); },
        [this] {
            boost::asio::post(loop_.context(), [this] {
                replica_.request_checkpoint(loop_.begin_input());
            });
        },
        [this] {
            boost::asio::post(loop_.context(), [] { throw damage_has_passed{}; });
        }};
}

void storage_upkeep::post_space_review() {
    boost::asio::post(loop_.context(), [this] { review_space(); });
}

void storage_upkeep::review_space() {
    const bool was_full = storage_.is_full();
    const replica::disk_space limits = storage_.review_space();
    const replica::instant now = loop_.begin_input();
    replica_.refuse_writes(storage_.is_full());
    replica_.on_disk_space(limits, now);
    if (storage_.is_full() == was_full) {
        return;
    }
    if (storage_.is_full()) {
        log(log_level::error,
            "the disk is full: writes are refused, reads go on. Deletions and compactions "
            "still work: delete data or free some space; the server then accepts writes again");
        storage_.in_background([copies = storage_.copies()] {
            log_line(log_level::info, copies.describe_space());
        });
    } else {
        log(log_level::info, "there is room on the disk again: writes are accepted");
    }
    view_.look_around(now); // the other members must know at once
}

void storage_upkeep::report_disk() {
    constexpr std::chrono::seconds interval{5};
    const auto now = std::chrono::steady_clock::now();
    if (now < disk_report_due_) {
        return;
    }
    disk_report_due_ = now + interval;
    const disk_statistics measured = storage_.sync_statistics();
    const auto us = [](auto time) {
        return static_cast<std::uint64_t>(time / std::chrono::microseconds{1});
    };
    const auto count = static_cast<std::uint64_t>(measured.count);
    const std::uint64_t recent = count - disk_reported_count_;
    const std::uint64_t sum = us(measured.sum);
    replica_.reports().report_disk(
        {count,
         us(measured.times.percentile(0.5)),
         us(measured.times.percentile(0.99)),
         us(measured.most),
         recent,
         recent == 0 ? 0 : (sum - disk_reported_sum_) / recent},
        loop_.begin_input()
    );
    disk_reported_count_ = count;
    disk_reported_sum_ = sum;
}

} // namespace conclave
