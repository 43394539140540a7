/// A connection to etcd's API that outlives the failure of a server.
#pragma once

#include "test/bench/etcd_channel.hpp"
#include "test/bench/production/open_loop.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>

#include <optional>
#include <vector>

namespace conclave::bench {

/// When its connection ends, all calls fail, and it connects to the next server.
class etcd_client {
public:
    /// Gets each message of the answer, and nothing if the call has failed.
    using handler = std::function<void(std::optional<bytes_view>)>;

    /// Begins with the server at `index`, modulo their number.
    etcd_client(open_loop& loop, const load_options& options, std::size_t index);

    /// The loop counts a failure as an error.
    void call(bytes_view path, bytes_view request, handler on_answer);

    /// The same for a stream, which only ends by failing.
    void stream(bytes_view path, bytes_view request, handler on_answer);

private:
    static constexpr std::size_t slot_count = 4096;

    [[nodiscard]] std::optional<std::size_t> take_slot(handler& on_answer);
    void connect();
    void disconnect(std::string_view reason);
    void release(std::size_t slot, bool has_failed);
    void flush();
    void await(boost::asio::posix::stream_descriptor::wait_type readiness);

    open_loop& loop_;
    std::vector<endpoint> servers_;
    std::size_t index_;
    std::optional<etcd_channel> channel_;
    boost::asio::posix::stream_descriptor socket_; ///< a duplicate, only for waiting
    boost::asio::steady_timer retry_;
    std::vector<handler> handlers_{slot_count};
    std::vector<std::size_t> free_slots_;
    bool is_receiving_ = false;
    bool awaits_room_ = false;
};

} // namespace conclave::bench
