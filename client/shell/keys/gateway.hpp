/// A client of etcd's JSON gateway.
#pragma once

#include "client/shell/http_client.hpp"
#include "client/shell/keys/ports.hpp"
#include "client/shell/keys/records.hpp"

#include <optional>

namespace conclave::shell::keys {

/// Logs in when that is needed, and goes on to the next server when one fails. Each call is a
/// request whose response is plain lines of JSON.
///
/// A failure has `exit_code::not_connected` if another attempt may succeed. Owner: one command.
class gateway {
public:
    /// The responses of one call.
    struct stream {
        exchange lines;
        json first;
    };

    [[nodiscard]] static outcome<gateway> find(shell& in);

    /// Makes a call that must not take effect twice. `path`: "kv/put".
    [[nodiscard]] outcome<json> call_once(std::string_view path, const json& request);

    /// Makes a call that may be repeated.
    [[nodiscard]] outcome<json> call(std::string_view path, const json& request);

    /// Sends requests, which may be repeated, and waits for the first response.
    [[nodiscard]] outcome<stream> open(std::string_view path, const std::string& requests);

    /// The next response; null if none has come by then.
    [[nodiscard]] outcome<json> next(stream& of, clock::time_point until);

    /// Sets the time limit for each attempt, and a time at which all attempts end.
    void set_limits(
        std::chrono::milliseconds attempt, clock::time_point end = clock::time_point::max()
    ) {
        attempt_limit_ = attempt;
        end_ = end;
    }

    /// Waits end as by Ctrl-C while this function returns true.
    void set_stop(std::function<bool()> is_stopped) { is_stopped_ = std::move(is_stopped); }

private:
    gateway(shell& in, std::vector<http_address> ports, client::settings security);

    [[nodiscard]] wait_limit limit_after(std::chrono::milliseconds time) const;
    [[nodiscard]] outcome<stream>
    persist(std::string_view path, const std::string& body, bool may_repeat);
    [[nodiscard]] outcome<stream> attempt(std::string_view path, const std::string& body);
    [[nodiscard]] outcome<> log_in();
    [[nodiscard]] outcome<json> response_in(const result<std::string, std::error_code>& line);
    [[nodiscard]] unexpected<failure>
    broken(std::string_view what, const std::error_code& why) const;

    shell& in_;
    std::vector<http_address> ports_; ///< the first one is in use
    client::settings security_;
    std::chrono::milliseconds attempt_limit_;
    clock::time_point end_ = clock::time_point::max();
    std::function<bool()> is_stopped_;
    std::optional<std::string> token_; ///< nothing: a login is due; empty: none is needed
    bool was_sent_ = false;            ///< the request of the last attempt
    bool was_answered_ = false;        ///< some call has succeeded
};

} // namespace conclave::shell::keys
