/// Requests to an admin endpoint that finds out by itself which token it needs.
#pragma once

#include "server/tools/commands/admin_download.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace conclave {

/// Uses the first server that can be reached. If that asks for the token of operators, runs on this
/// machine and has created the token itself, the client reads the token where the server says it
/// is.
class admin_client {
public:
    /// `servers` must not be empty.
    /// @param advice  what the operator should do if no server is reached
    explicit admin_client(
        std::vector<admin_address> servers,
        std::string advice =
            "Name the endpoint of a running server with --admin; its port is admin.serverPort"
    )
        : servers_(std::move(servers)), advice_(std::move(advice)) {}

    /// As the function `download`. A refusal (status 401 or 403) is an error message that says what
    /// to do.
    [[nodiscard]] result<download_outcome, std::string>
    download(const std::string& target, function_ref<bool(bytes_view)> sink, bytes_view body = {});

    /// The next request goes to the next server.
    void turn_to_next() { std::ranges::rotate(servers_, servers_.begin() + 1); }

    /// Confirms the last download as a completed backup, if its server expects that. A failure is
    /// only a warning on standard error, because the backup itself is intact.
    void confirm_backup() const;

    /// True if the server has aborted the last download.
    [[nodiscard]] bool was_aborted() const { return was_aborted_; }

    /// True if the last request has failed for its credentials.
    [[nodiscard]] bool was_refused() const { return was_refused_; }

    /// True if the last download came from a server without a leader.
    [[nodiscard]] bool lacks_leader() const { return lacks_leader_; }

private:
    [[nodiscard]] result<download_outcome, download_failure>
    reach(const std::string& target, function_ref<bool(bytes_view)> sink, bytes_view body);

    std::vector<admin_address> servers_; ///< the first is in use
    std::string advice_;
    bool expects_confirmation_ = false;
    bool was_aborted_ = false;
    bool was_refused_ = false;
    bool lacks_leader_ = false;
};

} // namespace conclave
