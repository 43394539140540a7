/// Plain writes of one size, which show the cost and the latency of a single write.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "test/bench/etcd_keys.hpp"
#include "test/bench/production/etcd_client.hpp"
#include "test/bench/production/workloads.hpp"

#include <conclave/client.hpp>

#include <deque>

namespace conclave::bench {

namespace {

constexpr std::size_t entry_count = 10'000;
constexpr std::size_t writer_count = 12;

std::string path_of_entry(std::size_t index) {
    return fmt::format("/entry-{:05}", index);
}

} // namespace

void run_znode_writes(open_loop& loop, const load_options& options) {
    using boost::system::error_code;
    const std::vector<endpoint> servers = resolve_servers(options.servers);
    std::vector<client::session> writers;
    const auto check = [&](error_code failed) {
        if (failed) {
            loop.note_error(failed.message());
        }
    };
    for (std::size_t index = 0; index < writer_count; ++index) {
        const client::settings chosen{.servers = servers[index % servers.size()].name};
        writers.emplace_back(loop.context().get_executor(), chosen).async_connect(check);
    }
    loop.prepare(entry_count, [&](std::size_t index, std::function<void()> done) {
        writers[index % writer_count].async_create(
            path_of_entry(index),
            loop.payload(options.payload_size),
            [&, done = std::move(done)](error_code failed, const client::created_node& /*node*/) {
                check(failed);
                done();
            }
        );
    });
    loop.repeat(options.rate, [&](instant due) {
        writers[loop.draw(writer_count)].async_set(
            path_of_entry(loop.draw(entry_count)),
            loop.payload(options.payload_size),
            [&, due](error_code failed, const client::node_stat& /*stat*/) {
                failed ? check(failed) : loop.record("write", due);
            }
        );
    });
    loop.run();
}

void run_key_writes(open_loop& loop, const load_options& options) {
    std::deque<etcd_client> writers;
    for (std::size_t index = 0; index < writer_count; ++index) {
        writers.emplace_back(loop, options, index);
    }
    const auto put = [&](std::size_t index, std::function<void()> done) {
        const bytes key = path_of_entry(index);
        writers[loop.draw(writer_count)].call(
            put_path,
            kv::encode(kv::put_request{.key = key, .value = loop.payload(options.payload_size)}),
            [done = std::move(done)](std::optional<bytes_view> answer) {
                if (answer) {
                    done();
                }
            }
        );
    };
    loop.prepare(entry_count, put);
    loop.repeat(options.rate, [&](instant due) {
        put(loop.draw(entry_count), [&, due] { loop.record("write", due); });
    });
    loop.run();
}

} // namespace conclave::bench
