/// Answers HTTP requests with calls of the etcd service, so that its rules and limits apply.
#pragma once

#include "server/ports/admin/keys/local_call_port.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <deque>
#include <map>
#include <memory>

namespace conclave::admin {

class local_call;

/// Owns the open calls. Admin thread only.
struct local_calls {
    const route_context& context;
    local_call_port* port;                           ///< null without a port for etcd clients
    std::function<void(std::function<void()>)> post; ///< to the admin thread, from any
    std::map<std::uint32_t, std::shared_ptr<local_call>> open{};
    std::uint32_t next_number = 0;
};

/// Joins one HTTP request to one call. An operator calls as etcd's user root, all others without a
/// login. A subclass translates the messages of the service.
///
/// A message is translated only when the reader has taken the earlier ones. The service bounds
/// those that wait, as it does for a slow client. Admin thread only.
class local_call : public std::enable_shared_from_this<local_call> {
public:
    local_call(local_calls& all, routed_request asked) : all_(all), asked_(std::move(asked)) {}

    virtual ~local_call() = default;
    local_call(const local_call&) = delete;
    local_call& operator=(const local_call&) = delete;

    /// Begins the call; `request` is the first message of a stream. If the call fails or times out
    /// before `respond` or `stream`, the response is a problem.
    void begin(kv::method what, bytes request);

protected:
    /// The message is valid until `try_stream_more` returns false.
    virtual void on_message(bytes_view message) = 0;

    /// The response will be a problem.
    virtual void on_failure() {}

    /// Streams a further part of the last message. @return false if there is none
    [[nodiscard]] virtual bool try_stream_more() { return false; }

    /// Returns the last part of the body. With nothing, the reader sees that it is incomplete.
    [[nodiscard]] virtual std::optional<bytes> last_part(kv::error /*end*/) const { return {}; }

    /// Sends a whole response, and closes the call.
    void respond(http_response response);

    /// Sends a part of the body; the first one begins the response.
    void stream(bytes_view content_type, bytes_view part);

    /// Closes the call as if the service had ended it.
    void finish(kv::error end);

    /// Closes the call, and leaves the HTTP request as it is.
    void close();

    /// Sends a further message to the service.
    void send(bytes message);

    /// Calls `then` after the delay, if the call is still open.
    void after(std::chrono::milliseconds delay, std::function<void()> then);

    /// Records the request in the audit log. Precondition: the call is open.
    void audit(bytes_view operation, bytes target, bool succeeded) const;

private:
    [[nodiscard]] bool is_open() const { return all_.open.contains(number_); }

    [[nodiscard]] std::function<void()> while_open(std::function<void()> what);
    void on_core(std::function<void(local_call_port&, std::uint32_t)> run);
    void on_output(kv::call_output output);
    void translate_next();
    void await_reader();
    void restart_timeout();

    local_calls& all_;
    routed_request asked_;
    std::uint32_t number_ = all_.next_number++;
    std::deque<kv::call_output> waiting_;
    bytes message_;               ///< the one that is being translated
    std::size_t taken_size_ = 0;  ///< not reported to the service yet
    unsigned timeout_number_ = 0; ///< timers with another one are cancelled
    bool is_streaming_ = false;
    bool awaits_reader_ = false;
};

/// The range of all keys that begin with the parameter `prefix`, as etcd writes it.
struct prefix_range {
    explicit prefix_range(const http_request& of);

    bytes key;
    bytes range_end;
};

// Each adds the routes of one file. The calls must outlive the table.
void add_key_write_routes(route_table& to, local_calls& calls, std::size_t value_size_max);
void add_key_export_route(route_table& to, local_calls& calls);
void add_key_event_route(route_table& to, local_calls& calls);

} // namespace conclave::admin
