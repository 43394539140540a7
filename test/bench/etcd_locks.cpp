#include "test/bench/etcd_locks.hpp"

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/lock_messages.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "test/bench/etcd_channel.hpp"
#include "test/bench/failure.hpp"
#include "test/bench/process_statistics.hpp"

#include <chrono>

namespace conclave::bench {

namespace {

/// Waiter n has slot n and lease n. Slot 0 is for all other calls.
class lock_waiters {
public:
    explicit lock_waiters(const options& asked)
        : asked_(asked)
        , channel_(
              resolve_servers(asked.servers).front(),
              asked.nodes + 1,
              {[this](std::size_t slot, bytes_view message) {
                   (slot == 0 ? answer_ : grants_.emplace_back()) = message;
               },
               [this](std::size_t slot) {
                   is_answered_ = is_answered_ || slot == 0;
               }}
          ) {}

    /// Returns when all have their key.
    void line_up() {
        for (std::uint32_t number = 1; number <= asked_.nodes; ++number) {
            call(kv::method::lease_grant, kv::encode(kv::lease_grant_request{3600, number}));
            const kv::lock_request request{asked_.root, number};
            channel_.begin(number, kv::describe(kv::method::lock).path, kv::encode(request));
        }
        const kv::lock_range keys{asked_.root};
        const kv::range_request count{
            .key = keys.prefix, .range_end = keys.end, .count_only = true};
        do {
            call(kv::method::range, kv::encode(count));
        } while (kv::decode<kv::range_response>(answer_).value().count < asked_.nodes);
    }

    void hand_over() {
        channel_.run_until([this] { return !grants_.empty(); });
        if (grants_.size() > 1) {
            throw failure{"two clients hold the lock at once"};
        }
        const bytes grant = std::exchange(grants_, {}).front();
        const kv::unlock_request request{kv::decode<kv::lock_response>(grant).value().key};
        call(kv::method::unlock, kv::encode(request));
    }

private:
    void call(kv::method what, bytes_view request) {
        is_answered_ = false;
        channel_.begin(0, kv::describe(what).path, request);
        channel_.run_until([this] { return is_answered_; });
    }

    const options& asked_;
    bytes answer_;
    bool is_answered_ = false;
    std::vector<bytes> grants_;
    etcd_channel channel_;
};

} // namespace

report measure_etcd_locks(const options& asked) {
    lock_waiters waiters{asked};
    waiters.line_up();
    const auto cpu_before = sample_processes(asked.pids).cpu_time;
    const auto started_at = std::chrono::steady_clock::now();
    std::chrono::duration<double> took{};
    std::uint32_t count = 0;
    do {
        waiters.hand_over();
        took = std::chrono::steady_clock::now() - started_at;
    } while (++count < asked.nodes && took.count() < asked.seconds);
    const auto cpu = sample_processes(asked.pids).cpu_time - cpu_before;
    report result;
    result.add("operation", name(asked.operation));
    result.add("operations", std::uint64_t{count});
    result.add("operations_per_second", count / took.count());
    result.add("server_cpu_us_per_operation", static_cast<double>(cpu.count()) / count);
    return result;
}

} // namespace conclave::bench
