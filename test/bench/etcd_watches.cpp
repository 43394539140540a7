#include "test/bench/etcd_watches.hpp"

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "test/bench/etcd_channel.hpp"
#include "test/bench/etcd_keys.hpp"
#include "test/bench/failure.hpp"
#include "test/bench/histogram.hpp"
#include "test/bench/process_statistics.hpp"

#include <chrono>
#include <thread>

namespace conclave::bench {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::uint64_t put_count_default = 50;

/// One stream of watches, and the number of their messages so far.
class watcher {
public:
    explicit watcher(const endpoint& server)
        : channel_(server, 1, {[this](std::size_t, bytes_view message) { count(message); }, {}}) {
        channel_.open(0, watch_path);
    }

    void watch(bytes_view from, bytes_view end) {
        kv::watch_request request;
        auto& created = request.request.emplace<kv::watch_create_request>();
        created.key = from;
        created.range_end = end;
        channel_.send(0, kv::encode(request));
    }

    void await_created(std::uint64_t count) {
        channel_.run_until([&] { return created_count_ == count; });
    }

    void await_events(std::uint64_t count) {
        channel_.run_until([&] { return event_count_ >= count; });
    }

private:
    void count(bytes_view message) {
        if (const auto read = kv::decode<kv::watch_response>(message)) {
            created_count_ += read->created && !read->canceled ? 1 : 0;
            event_count_ += read->events.size();
        }
    }

    etcd_channel channel_;
    std::uint64_t created_count_ = 0;
    std::uint64_t event_count_ = 0;
};

/// Sends a Put, without waiting for its answer.
class writer {
public:
    explicit writer(const endpoint& server)
        : channel_(
              server,
              1,
              {[](std::size_t, bytes_view) {},
               [this](std::size_t) {
                   ++done_;
               }}
          ) {}

    void put(bytes_view key, bytes_view value) {
        ++begun_;
        channel_.begin(0, put_path, kv::encode(kv::put_request{.key = key, .value = value}));
        channel_.flush();
    }

    void await_answer() {
        channel_.run_until([&] { return done_ == begun_; });
    }

private:
    etcd_channel channel_;
    std::uint64_t begun_ = 0;
    std::uint64_t done_ = 0;
};

} // namespace

report measure_etcd_watches(const options& asked) {
    const endpoint server = resolve_servers(asked.servers).front();
    writer puts{server};
    const bytes last = key_at(asked, asked.nodes - 1);
    const bytes value(asked.payload_bytes, 'x');
    puts.put(last, value);
    puts.await_answer();
    const std::chrono::duration<double> rest{asked.seconds}; // until the memory is at rest
    std::this_thread::sleep_for(rest);
    const process_sample before = sample_processes(asked.pids);

    watcher events{server};
    const auto started_at = clock::now();
    for (std::uint32_t index = 0; index < asked.nodes; ++index) {
        events.watch(key_at(asked, index), end_of_keys(asked));
    }
    events.await_created(asked.nodes);
    const std::chrono::duration<double> opening = clock::now() - started_at;
    std::this_thread::sleep_for(rest);
    const process_sample opened = sample_processes(asked.pids);

    histogram latency_ns;
    const std::uint64_t put_count = asked.operations > 0 ? asked.operations : put_count_default;
    for (std::uint64_t index = 1; index <= put_count; ++index) {
        const auto put_at = clock::now();
        puts.put(last, value);
        events.await_events(index * asked.nodes);
        latency_ns.record(static_cast<std::uint64_t>((clock::now() - put_at).count()));
        puts.await_answer();
    }
    const process_sample notified = sample_processes(asked.pids);

    report result;
    result.add("operation", name(asked.operation));
    result.add("watches", std::uint64_t{asked.nodes});
    result.add("open_seconds", opening.count());
    result.add("watches_rss_kb", opened.rss_kb - before.rss_kb);
    result.add("watches_rss_kb_after_events", notified.rss_kb - before.rss_kb);
    result.add("last_event_us_p50", static_cast<double>(latency_ns.percentile(0.5)) / 1000);
    result.add("last_event_us_max", static_cast<double>(latency_ns.max()) / 1000);
    return result;
}

} // namespace conclave::bench
