#include "server/disk/store/page_fetcher.hpp"

#include <algorithm>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace conclave::store {

namespace {

/// Reads a byte of each piece: the kernel limits how much one announcement reads.
void await_pages(const fetch_request& of) {
    constexpr std::size_t probe_distance = std::size_t{64} << 10U;
    for (std::size_t done = 0; done < of.size; done += probe_distance) {
        const auto last = of.offset + std::min(done + probe_distance, of.size) - 1;
        char ignored = 0;
        if (::pread(*of.from, &ignored, 1, static_cast<off_t>(last)) != 1) {
            return;
        }
    }
}

} // namespace

page_fetcher::~page_fetcher() {
    {
        const std::lock_guard lock{mutex_};
        is_stopping_ = true;
    }
    wakes_.notify_one();
    if (thread_.joinable()) {
        thread_.join();
    }
}

shared_file page_fetcher::share(int descriptor) {
    const int duplicate = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0) {
        return nullptr;
    }
    const auto close_file = [](const int* open) {
        ::close(*open);
        delete open;
    };
    return {new int{duplicate}, close_file};
}

std::optional<std::uint64_t> page_fetcher::request(
    shared_file from, std::uint64_t offset, std::size_t size, rows::requester by
) {
    if (!thread_.joinable()) {
        thread_ = std::thread{[this] {
            run();
        }};
    }
    do {
        ++last_number_;
    } while (unfinished_.at(last_number_ % unfinished_.size()) != 0);
    {
        const std::lock_guard lock{mutex_};
        if (!waiting_.try_add({last_number_, std::move(from), offset, size}, by)) {
            return std::nullopt;
        }
        unfinished_.at(last_number_ % unfinished_.size()) = last_number_;
        ++unfinished_count_;
    }
    wakes_.notify_one();
    return last_number_;
}

void page_fetcher::hasten(std::uint64_t number, rows::requester by) {
    const std::lock_guard lock{mutex_};
    waiting_.hasten(number, by);
}

bool page_fetcher::is_queued(rows::requester client) const {
    const std::lock_guard lock{mutex_};
    return waiting_.is_queued(client);
}

/// Nothing can overtake an announced request, so a slow disk gets fewer of them at a time.
void page_fetcher::run() {
    constexpr std::size_t window_min = 16;
    constexpr std::size_t window_max = 128;
    constexpr std::chrono::milliseconds slow_read{50};
    constexpr std::size_t requests_per_report = 32;
    std::deque<announced_request> in_flight;
    std::size_t window = window_max;
    std::size_t count_until_report = 0;
    while (announce(in_flight, window)) {
        if (count_until_report == 0) {
            count_until_report = std::min(unfinished_count_.load(), requests_per_report);
        }
        const announced_request& oldest = in_flight.front();
        await_pages(oldest.what);
        const bool was_slow = std::chrono::steady_clock::now() - oldest.since > slow_read;
        window = std::clamp(was_slow ? window - 1 : window + 1, window_min, window_max);
        unfinished_.at(oldest.what.number % unfinished_.size()) = 0;
        --unfinished_count_;
        in_flight.pop_front();
        if (--count_until_report == 0) {
            on_progress_();
        }
    }
}

bool page_fetcher::announce(std::deque<announced_request>& in_flight, std::size_t count_max) {
    const std::size_t count_before = in_flight.size();
    {
        std::unique_lock lock{mutex_};
        wakes_.wait(lock, [&] { return is_stopping_ || count_before != 0 || !waiting_.empty(); });
        if (is_stopping_) {
            return false;
        }
        while (in_flight.size() < count_max && !waiting_.empty()) {
            in_flight.push_back({waiting_.take_next(), std::chrono::steady_clock::now()});
        }
    }
    for (std::size_t index = count_before; index < in_flight.size(); ++index) {
        const fetch_request& next = in_flight[index].what;
        ::posix_fadvise(
            *next.from,
            static_cast<off_t>(next.offset),
            static_cast<off_t>(next.size),
            POSIX_FADV_WILLNEED
        );
    }
    return true;
}

} // namespace conclave::store
