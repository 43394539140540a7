/// Measures watch events: many sessions watch one znode, and set the watch again after each event.
#pragma once

#include "test/bench/connection.hpp"
#include "test/bench/descriptor.hpp"
#include "test/bench/load.hpp"

#include <span>
#include <vector>

namespace conclave::bench {

/// Changes the znode whenever all sessions watch it. An operation is one event together with the
/// getData that follows it; its latency is the time from the write to the event.
class watch_load final : public load {
public:
    /// The first session also writes. The sessions must outlive the load.
    watch_load(std::span<connection> sessions, bytes_view path, bytes_view data);

    void run(driver::clock::time_point stop_at, std::uint64_t operation_count_max) override;

    /// Does nothing, because `run` returns between two writes.
    void drain() override {}

    void reset_tally() override { tally_ = {}; }

    [[nodiscard]] const tally& counted() const override { return tally_; }

private:
    void await_replies(std::size_t count);
    void on_frame(connection& from, bytes_view frame);

    std::span<connection> sessions_;
    bytes watch_request_;
    bytes write_request_;
    descriptor poll_;
    std::vector<char> scratch_;
    driver::clock::time_point written_at_;
    std::size_t awaited_count_ = 0;
    tally tally_;
};

} // namespace conclave::bench
