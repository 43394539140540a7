/// Connects the commands with the follower that runs on a data directory.
#pragma once

#include "server/system/sockets/control_socket.hpp"
#include "server/tools/from_zookeeper/takeover/settings.hpp"
#include "server/tools/from_zookeeper/takeover/status.hpp"

#include <functional>
#include <thread>

namespace conclave::takeover {

/// A command that waits for the result of its order.
struct finish_request : fence::control_request {
    finish_order order;
};

/// Starts a thread that answers commands with the two functions. The caller must hold the lock of
/// the folder. @throws refusal if the socket cannot be created
[[nodiscard]] std::jthread serve_commands(
    const fence::takeover_folder& folder,
    std::function<status()> current,
    std::function<void(finish_request)> on_finish
);

/// Asks the follower. After the switch, the status comes from the record.
[[nodiscard]] result<status, std::string> read_status(const fence::takeover_folder& folder);

/// Has the follower finish, or finishes the copy if no follower runs.
/// @return sentences for the operator
/// @throws refusal
[[nodiscard]] std::string finish(const follower_settings& settings, const finish_order& order);

} // namespace conclave::takeover
