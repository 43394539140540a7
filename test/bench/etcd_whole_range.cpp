#include "test/bench/etcd_whole_range.hpp"

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "test/bench/etcd_channel.hpp"
#include "test/bench/etcd_keys.hpp"

#include <chrono>

namespace conclave::bench {

report measure_etcd_whole_range(const options& asked) {
    using clock = std::chrono::steady_clock;
    const bytes first = asked.root + '/';
    const bytes end = end_of_keys(asked);
    const bool deletes = asked.operation == operation::etcd_delete_all;
    std::size_t answer_size = 0;
    bool is_done = false;
    etcd_channel channel{
        resolve_servers(asked.servers).front(),
        1,
        {[&](std::size_t, bytes_view message) { answer_size = message.size(); },
         [&](std::size_t) {
             is_done = true;
         }}};
    const auto started_at = clock::now();
    if (deletes) {
        const kv::delete_range_request request{.key = first, .range_end = end};
        channel.begin(0, delete_range_path, kv::encode(request));
    } else {
        const kv::range_request request{.key = first, .range_end = end};
        channel.begin(0, range_path, kv::encode(request));
    }
    channel.run_until([&] { return is_done; });
    const std::chrono::duration<double> took = clock::now() - started_at;
    report result;
    result.add("operation", name(asked.operation));
    result.add("seconds", took.count());
    result.add("answer_bytes", std::uint64_t{answer_size});
    return result;
}

} // namespace conclave::bench
