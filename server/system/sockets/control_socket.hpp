/// The Unix socket by which a command reaches the process that copies data into a directory. The
/// command sends one message, and receives one.
#pragma once

#include "server/system/sockets/sockets.hpp"

#include <optional>

namespace conclave::fence {

/// A report, or an error message.
using control_answer = result<std::string, std::string>;

/// A command that waits for its answer.
struct control_request {
    bytes message;
    descriptor sender;

    /// An error is dropped: the command has ended then, or notices that no answer arrives.
    void answer(const control_answer& what) const;

    /// True if the command has been interrupted.
    [[nodiscard]] bool is_withdrawn() const;
};

/// Creates the socket `control` in `folder`, whose lock the caller must hold.
/// @return a sentence on failure
[[nodiscard]] result<descriptor, std::string> listen_for_control(const std::filesystem::path& folder
);

/// Returns nothing if no command has connected within `wait`.
[[nodiscard]] std::optional<control_request>
take_control_request(const descriptor& listener, std::chrono::milliseconds wait);

/// Sends `message` to the socket in `folder`, and waits for the answer.
/// @return the error of the connection, or `std::errc::no_message` if it has ended without an
/// answer
[[nodiscard]] result<control_answer, std::error_code> send_control_request(
    const std::filesystem::path& folder, bytes_view message, std::chrono::milliseconds timeout
);

} // namespace conclave::fence
