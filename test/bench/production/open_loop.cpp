#include "test/bench/production/open_loop.hpp"

#include "test/bench/failure.hpp"
#include "test/bench/report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace conclave::bench {

namespace {

instant::duration from_seconds(double count) {
    return std::chrono::round<instant::duration>(seconds{count});
}

} // namespace

void open_loop::run_until(function_ref<bool()> is_done) {
    const instant deadline = instant::clock::now() + std::chrono::minutes{2};
    while (!is_done()) {
        if (context_.run_one_until(deadline) == 0 || total_.error_count != 0) {
            throw failure{"the servers have not taken the data of the workload"};
        }
    }
}

void open_loop::prepare(
    std::size_t count, function_ref<void(std::size_t, std::function<void()>)> start
) {
    constexpr std::size_t in_flight_max = 64;
    std::size_t done_count = 0;
    for (std::size_t index = 0; index < count; ++index) {
        run_until([&] { return index < done_count + in_flight_max; });
        start(index, [&] { ++done_count; });
    }
    run_until([&] { return done_count == count; });
}

void open_loop::repeat(double rate, std::function<void(instant)> start) {
    schedules_.push_back(
        {boost::asio::steady_timer{context_}, from_seconds(1 / rate), std::move(start)}
    );
}

void open_loop::await(schedule& next) {
    next.timer.expires_at(next.timer.expiry() + next.interval);
    next.timer.async_wait([this, &next](boost::system::error_code cancelled) {
        if (!cancelled && is_starting_) {
            next.start(next.timer.expiry());
            await(next);
        }
    });
}

void open_loop::run() {
    for (schedule& each : schedules_) {
        each.timer.expires_at(instant::clock::now());
        await(each);
    }
    context_.run_for(from_seconds(options_.warm_up_seconds));
    interval_.latency_ns.clear();
    total_.latency_ns.clear();
    const instant begun = instant::clock::now();
    print({}, "start", 0);
    const auto count = std::lround(options_.measured_seconds / options_.interval_seconds);
    for (long index = 1; index <= count * options_.run_count; ++index) {
        const double second = static_cast<double>(index) * options_.interval_seconds;
        context_.run_until(begun + from_seconds(second));
        print(std::exchange(interval_, {}), "interval", second);
        if (index % count == 0 && index / count < options_.run_count) {
            print(std::exchange(total_, {}), "total", options_.measured_seconds);
        }
    }
    // Requests that are slow at the end must count too.
    is_starting_ = false;
    context_.run_for(std::chrono::seconds{1});
    print(total_, "total", options_.measured_seconds);
}

void open_loop::record(std::string_view kind, instant due) {
    const std::chrono::nanoseconds took = instant::clock::now() - due;
    for (tally* each : {&interval_, &total_}) {
        each->latency_ns[kind].record(static_cast<std::uint64_t>(took.count()));
    }
}

void open_loop::note_error(std::string_view what) {
    ++total_.error_count;
    if (++interval_.error_count == 1) {
        fmt::print(stderr, "a request has failed: {}\n", what);
    }
}

void open_loop::note_wrong_answer(std::string_view what) {
    ++total_.wrong_count;
    ++interval_.wrong_count;
    fmt::print(stderr, "wrong answer: {}\n", what);
}

std::size_t open_loop::draw_size(double least, double most) {
    const double share = std::uniform_real_distribution{}(random_);
    return static_cast<std::size_t>(least * std::pow(most / least, share));
}

bytes_view open_loop::payload(std::size_t size) {
    constexpr std::size_t noise_size = std::size_t{1} << 20U;
    if (noise_.empty()) {
        noise_.resize(noise_size);
        std::ranges::generate(noise_, [this] { return static_cast<char>(random_()); });
    }
    return bytes_view{noise_}.substr(draw(noise_size - size), size);
}

void open_loop::print(const tally& counted, std::string_view line, double second) {
    report figures;
    figures.add("line", std::string{line});
    figures.add("second", second);
    figures.add("errors", counted.error_count);
    figures.add("wrong_answers", counted.wrong_count);
    for (const auto& [kind, latency_ns] : counted.latency_ns) {
        figures.add(fmt::format("{}_count", kind), latency_ns.count());
        for (const auto& [name, share] :
             {std::pair{"p50", 0.5}, {"p99", 0.99}, {"p999", 0.999}, {"max", 1.0}}) {
            const auto took_ns = static_cast<double>(latency_ns.percentile(share));
            figures.add(fmt::format("{}_ms_{}", kind, name), took_ns / std::micro::den);
        }
    }
    fmt::print("{}", figures.as_json());
    static_cast<void>(std::fflush(stdout));
}

} // namespace conclave::bench
