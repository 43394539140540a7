#include "server/disk/store/page_fetcher.hpp"

#include <algorithm>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace conclave::store {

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

page_fetcher::shared_file page_fetcher::share(int descriptor) {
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

std::optional<std::uint64_t>
page_fetcher::request(shared_file from, std::uint64_t offset, std::size_t size) {
    if (request_count_ - ended_count_ >= unfinished_count_max) {
        return std::nullopt;
    }
    if (!thread_.joinable()) {
        thread_ = std::thread{[this] {
            run();
        }};
    }
    {
        const std::lock_guard lock{mutex_};
        waiting_.push_back({std::move(from), offset, size});
    }
    wakes_.notify_one();
    return ++request_count_;
}

void page_fetcher::run() {
    for (;;) {
        std::vector<part> parts;
        {
            std::unique_lock lock{mutex_};
            wakes_.wait(lock, [this] { return is_stopping_ || !waiting_.empty(); });
            if (is_stopping_) {
                return;
            }
            parts.swap(waiting_);
        }
        fetch(parts);
    }
}

void page_fetcher::fetch(const std::vector<part>& parts) {
    constexpr std::size_t in_flight_max = 128;
    constexpr std::size_t parts_per_report = 32;
    constexpr std::size_t probe_distance = std::size_t{64} << 10U;
    std::size_t announced_count = 0;
    for (std::size_t index = 0; index < parts.size() && !is_stopping_; ++index) {
        for (; announced_count < std::min(parts.size(), index + in_flight_max); ++announced_count) {
            const part& next = parts[announced_count];
            ::posix_fadvise(
                *next.from,
                static_cast<off_t>(next.offset),
                static_cast<off_t>(next.size),
                POSIX_FADV_WILLNEED
            );
        }
        // A byte of each piece: the kernel limits how much one announcement reads.
        const part& oldest = parts[index];
        for (std::size_t done = 0; done < oldest.size; done += probe_distance) {
            const auto last = oldest.offset + std::min(done + probe_distance, oldest.size) - 1;
            char ignored = 0;
            if (::pread(*oldest.from, &ignored, 1, static_cast<off_t>(last)) != 1) {
                break;
            }
        }
        ++ended_count_;
        if ((index + 1) % parts_per_report == 0 || index + 1 == parts.size()) {
            on_progress_();
        }
    }
}

} // namespace conclave::store
