/// Watches on a state in memory, with clients that read their messages at once or later.
#pragma once

#include "server/core/etcd/kv/watch/watch_streams.hpp"
#include "test/unit/kv/key_store.hpp"

#include <map>
#include <string>
#include <vector>

namespace conclave::test {

class watch_driver {
public:
    explicit watch_driver(const kv::watch_settings& settings = {});

    // ---- changes of keys; each is one revision ----

    void put(bytes_view key, bytes_view value = "v");
    void remove(bytes_view key, bytes_view range_end = {});
    void txn(kv::recursive_vector<kv::request_op> operations);
    void compact(std::int64_t revision);

    key_store& store() { return store_; }

    // ---- clients ----

    /// Begins a stream.
    kv::call_id open(std::uint32_t connection = 1);

    /// @return what `receive` says
    bool send(kv::call_id from, const kv::watch_request& message);

    void create(kv::call_id from, const kv::watch_create_request& request);
    void cancel(kv::call_id from, std::int64_t watch_id);
    void ask_progress(kv::call_id from);

    /// The client does not read until `resume`, so that its messages stay unsent.
    void pause(kv::call_id which) { unread_.try_emplace(which); }

    void resume(kv::call_id which);

    /// A paused client reads some of its messages.
    void read_some(kv::call_id which, std::size_t size);

    // ---- time and work ----

    void advance(std::chrono::nanoseconds by);

    /// Lets all work be done, `steps` at a time.
    void settle(std::size_t steps = 1'000'000);

    /// Moves messages to the clients, without other work.
    void deliver();

    /// Does all work and returns what the client got since the last time, one line a message:
    /// `ID@REVISION`, then what the message says and its events.
    std::vector<std::string> take(kv::call_id of);

    /// The messages that the client got since the last time, without more work.
    std::vector<bytes> received(kv::call_id of) { return std::exchange(messages_[of], {}); }

    void work(std::size_t steps);

    kv::watch_streams& streams() { return streams_; }

private:
    void take(kv::call_output output);

    key_store store_;
    kv::watch_streams streams_;
    std::chrono::nanoseconds now_{1};
    std::uint32_t stream_count_ = 0;
    std::map<kv::call_id, std::vector<bytes>> messages_;
    std::map<kv::call_id, std::size_t> unread_; ///< bytes, of clients that are paused
};

/// The request with that range, and nothing else.
[[nodiscard]] kv::watch_create_request watching(bytes_view key, bytes_view range_end = {});

[[nodiscard]] std::string described(const kv::event& each);

/// One line for a message, see `watch_driver::take`.
[[nodiscard]] std::string described(const kv::watch_response& message);

} // namespace conclave::test
