/// Starts requests on a schedule, and records their latencies.
#pragma once

#include "test/bench/histogram.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <random>
#include <string>
#include <string_view>
#include <utility> // Asio 1.74 needs it.

namespace conclave::bench {

using instant = std::chrono::steady_clock::time_point;
using seconds = std::chrono::duration<double>;

struct load_options {
    std::string servers;
    std::string authority_file;      ///< for TLS; empty: none
    double rate = 1000;              ///< requests per second
    std::size_t payload_size = 4500; ///< bytes of a plain write
    double warm_up_seconds = 5;
    double measured_seconds = 30; ///< of each run
    int run_count = 1;
    double interval_seconds = 1;
    double compaction_seconds = 30;
};

/// A request is due at its time whether earlier ones are answered or not, and its latency counts
/// from that time. So a server that stalls cannot hide the stall by slowing its client down.
class open_loop {
public:
    explicit open_loop(const load_options& options) : options_(options) {}

    [[nodiscard]] boost::asio::io_context& context() { return context_; }

    /// Runs handlers while a workload prepares its data. Throws `failure` if that takes minutes.
    void run_until(function_ref<bool()> is_done);

    /// Calls `start` for each index, with a bounded number of unfinished calls. Each must call its
    /// second argument when it has finished.
    void prepare(std::size_t count, function_ref<void(std::size_t, std::function<void()>)> start);

    /// Calls `start` with its due time, `rate` times a second at even intervals.
    void repeat(double rate, std::function<void(instant)> start);

    /// Prints one JSON line for each interval after the warm-up, and a total after each run.
    void run();

    /// `kind` must be a literal, such as "write".
    void record(std::string_view kind, instant due);

    /// Counts a request that has failed, which is normal while a server is down.
    void note_error(std::string_view what);

    /// Counts an answer that no fault can explain, such as a lost write.
    void note_wrong_answer(std::string_view what);

    /// A number below `count`. The sequence is the same in each run.
    [[nodiscard]] std::size_t draw(std::size_t count) { return random_() % count; }

    /// A size with a uniform logarithm, so that most are small and a few are large.
    [[nodiscard]] std::size_t draw_size(double least, double most);

    /// Bytes that do not compress. The view is valid as long as this object.
    [[nodiscard]] bytes_view payload(std::size_t size);

private:
    struct tally {
        std::map<std::string_view, histogram> latency_ns;
        std::uint64_t error_count = 0;
        std::uint64_t wrong_count = 0;
    };

    struct schedule {
        boost::asio::steady_timer timer;
        std::chrono::nanoseconds interval;
        std::function<void(instant)> start;
    };

    void await(schedule& next);
    static void print(const tally& counted, std::string_view line, double second);

    const load_options& options_;
    boost::asio::io_context context_{1};
    std::list<schedule> schedules_;
    bool is_starting_ = true;
    std::mt19937_64 random_; // NOLINT(cert-msc32-c,cert-msc51-cpp): all systems get the same load.
    bytes noise_;
    tally interval_;
    tally total_;
};

} // namespace conclave::bench
