/// The commands of ZooKeeper's AdminServer (zookeeper-protocol 11.3), with its JSON keys.
#pragma once

#include "server/ports/admin/http/http_message.hpp"
#include "server/ports/admin/view/core_gate.hpp"

#include <nlohmann/json_fwd.hpp>

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace conclave::admin {

struct command_request; ///< command_request.hpp

/// A command: its names, and the function that answers it.
struct command_entry {
    bytes_view name;
    std::vector<bytes_view> aliases;
    void (*answer)(const command_request& asked);
    bool needs_service = true; ///< is answered only by a server that serves
    bool changes = false;      ///< it resets or sets something
};

/// In the order of names.
[[nodiscard]] std::span<const command_entry> all_commands();

/// By name or alias; null if there is none.
[[nodiscard]] const command_entry* find_command(bytes_view name);

/// The page that lists them, at the URL itself.
[[nodiscard]] bytes command_list_page(bytes_view url);

/// Answers commands. Admin thread only; the gate must outlive it.
class command_answers {
public:
    using answer = std::function<void(nlohmann::ordered_json)>;

    /// `effective_configuration`: lines `key=value`, secrets masked.
    command_answers(core_gate& core, std::vector<std::string> effective_configuration);

    /// Calls `then` with the whole answer, `command` and `error` included.
    void give(
        const command_entry& which, const http_request& asked, const access::caller& by, answer then
    );

private:
    core_gate& core_;
    std::vector<std::string> effective_configuration_;
};

/// How a command that does not exist, or cannot be carried out, is answered.
[[nodiscard]] nlohmann::ordered_json command_error(bytes_view name, bytes_view error);

} // namespace conclave::admin
