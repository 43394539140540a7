/// Reads parts of the checkpoint into the page cache, so that the core thread need not wait for
/// them.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace conclave::store {

/// One thread, started by the first request. It announces many requests to the kernel before it
/// waits for the first one, so the disk works on them at once. Requests end in their order.
///
/// Owner: the daemon; core thread only.
class page_fetcher {
public:
    /// A descriptor that stays open until its last request has ended.
    using shared_file = std::shared_ptr<const int>;

    static constexpr std::size_t unfinished_count_max = 4096;

    /// `on_progress` is called on the fetcher's thread after requests have ended.
    explicit page_fetcher(std::function<void()> on_progress)
        : on_progress_(std::move(on_progress)) {}

    page_fetcher(const page_fetcher&) = delete;
    page_fetcher& operator=(const page_fetcher&) = delete;

    /// Drops the requests that have not begun.
    ~page_fetcher();

    /// @return a duplicate of the descriptor; null if the process has none left
    [[nodiscard]] static shared_file share(int descriptor);

    /// @return the number of the request, from 1 on; nothing if too many are unfinished
    [[nodiscard]] std::optional<std::uint64_t>
    request(shared_file from, std::uint64_t offset, std::size_t size);

    /// Also true if the read has failed: the reader then meets that failure itself.
    [[nodiscard]] bool has_ended(std::uint64_t number) const { return number <= ended_count_; }

    [[nodiscard]] bool is_idle() const { return has_ended(request_count_); }

private:
    struct part {
        shared_file from;
        std::uint64_t offset = 0;
        std::size_t size = 0;
    };

    void run();
    void fetch(const std::vector<part>& parts);

    std::function<void()> on_progress_;
    std::uint64_t request_count_ = 0;
    std::atomic<std::uint64_t> ended_count_ = 0;
    std::mutex mutex_; ///< for `waiting_` and changes of `is_stopping_`
    std::condition_variable wakes_;
    std::vector<part> waiting_;
    std::atomic<bool> is_stopping_ = false;
    std::thread thread_;
};

} // namespace conclave::store
