/// Connects to a ZooKeeper server with blocking calls.
#pragma once

#include "server/tools/from_zookeeper/takeover/settings.hpp"
#include "server/tools/maintenance/archive_reader.hpp"
#include "server/tools/remote/stream.hpp"

#include <conclave/function_ref.hpp>

#include <chrono>
#include <functional>
#include <stop_token>

namespace conclave::takeover {

/// A TCP connection, with TLS if it was started. It belongs to one thread; a request to stop that
/// thread ends the connection. The first error is final: later calls do nothing.
class connection final : private maintenance::octet_source {
public:
    explicit connection(fence::descriptor socket, const std::stop_token& stop = {});

    /// Starts TLS, if `own` has keys.
    void secure(const credentials& own, const std::string& host);

    /// Logs in as ZooKeeper's servers do with each other, if `own` has a login.
    void log_in(const credentials& own, const std::string& host);

    void send(bytes_view data);

    /// Reads fields. It fails when the connection does.
    [[nodiscard]] maintenance::archive_reader& in() { return in_; }

    /// Sets how long the other side may be silent; at first five seconds.
    void set_patience(std::chrono::seconds time) { stream_.set_patience(time); }

    /// `work` runs before each read from the socket, and at least every 2 ms while a read waits.
    void set_background_work(std::function<void()> work);

    /// Discards input for up to `time`. @return true if the connection has ended
    [[nodiscard]] bool await_end(std::chrono::milliseconds time);

    void fail(const std::string& reason);

    /// Empty as long as the connection works.
    [[nodiscard]] const std::string& problem() const { return problem_; }

    /// True if the other side has closed or reset the connection.
    [[nodiscard]] bool is_closed_by_peer() const { return is_closed_by_peer_; }

private:
    result<std::size_t, std::string> read(std::span<char> into) override;

    /// Calls `step` unless the connection has failed, and keeps its failure.
    void attempt(function_ref<void()> step);

    remote::stream stream_;
    std::stop_callback<std::function<void()>> on_stop_;
    maintenance::archive_reader in_{*this};
    std::string problem_;
    bool is_closed_by_peer_ = false;
    bool can_send_ = true;
    bool is_sending_ = false;
};

} // namespace conclave::takeover
