/// Asks ZooKeeper servers on their client ports what they are.
#pragma once

#include <conclave/result.hpp>
#include <conclave/server_list.hpp>

#include <string>
#include <vector>

namespace conclave::takeover {

/// Sends a four-letter word. @return the answer, or why there is no connection
[[nodiscard]] result<std::string, std::string>
ask_word(const endpoint& server, std::string_view word);

/// Returns the rest of the line of `answer` that begins with `name`; empty without such a line.
[[nodiscard]] std::string value_in(std::string_view answer, std::string_view name);

/// True if the answer to `srvr` is that of a serving Conclave server.
[[nodiscard]] bool is_from_conclave(std::string_view answer);

/// Returns one of these addresses at which a ZooKeeper server serves clients. Asks all at once.
[[nodiscard]] std::optional<endpoint> find_serving_zookeeper(const std::vector<endpoint>& servers);

/// Reads /zookeeper/config from each server, in a session that is closed at once.
/// @return an error if no server answers; a later attempt may succeed
/// @throws refusal if a server is standalone, or the servers belong to different ensembles
[[nodiscard]] result<server_list, std::string> discover_members(const std::vector<endpoint>& servers
);

} // namespace conclave::takeover
