/// Declares what all functions that answer a command use: the request and common answers.
#pragma once

#include "server/ports/admin/commands/commands.hpp"

#include <nlohmann/json.hpp>

#include <type_traits>
#include <utility>

namespace conclave::admin {

/// A command on its way. References other than `http` stay valid until the answer.
struct command_request {
    const command_entry& command;
    core_gate& core;
    const std::vector<std::string>& effective_configuration; ///< lines `key=value`
    const http_request& http;
    access::caller by;
    command_answers::answer then; ///< gets the whole answer, `command` and `error` included
};

inline constexpr bytes_view not_serving =
    "This ZooKeeper instance is not currently serving requests";

/// The members of an answer, then `command` and `error` as ZooKeeper puts them.
[[nodiscard]] nlohmann::ordered_json command_answer(bytes_view name, nlohmann::ordered_json told);

/// Answers with the JSON that `tell` makes of the facts that `ask` returns. `ask` runs on the core
/// thread; its parameters are the view and, if it has a second one, the time. If the command needs
/// a server that serves clients, any other server answers with an error.
template <class Ask, class Tell>
void answer_from_core(const command_request& asked, Ask ask, Tell tell) {
    const auto facts_now = [ask](server_view& view, replica::instant now) {
        if constexpr (std::is_invocable_v<const Ask&, server_view&, replica::instant>) {
            return std::invoke(ask, view, now);
        } else {
            return std::invoke(ask, view);
        }
    };
    using facts = std::invoke_result_t<decltype(facts_now)&, server_view&, replica::instant>;
    const auto facts_if_serving = [facts_now, needs_service = asked.command.needs_service](
                                      server_view& view, replica::instant now
                                  ) {
        return needs_service && !view.serves() ? std::nullopt : std::optional{facts_now(view, now)};
    };
    asked.core.ask(
        facts_if_serving,
        [name = asked.command.name, tell, then = asked.then](const std::optional<facts>& told) {
            then(told ? command_answer(name, tell(*told)) : command_error(name, not_serving));
        }
    );
}

/// The facts that `server_stats`, `stats` and `connections` show.
struct server_and_sizes {
    server_facts server;
    directory_sizes sizes;
};

[[nodiscard]] server_and_sizes server_and_sizes_now(server_view& view, replica::instant now);
[[nodiscard]] nlohmann::ordered_json server_and_sizes_json(const server_and_sizes& facts);

// Commands with long answers (listing_commands.cpp).
void answer_connections(const command_request& asked);
void answer_dump(const command_request& asked);
void answer_stats(const command_request& asked);
void answer_watch_summary(const command_request& asked);
void answer_watches(const command_request& asked);
void answer_watches_by_path(const command_request& asked);

} // namespace conclave::admin
