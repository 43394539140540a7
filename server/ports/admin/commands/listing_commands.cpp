/// Commands whose answers may be long: the core gathers them in slices.
#include "server/ports/admin/commands/command_json.hpp"
#include "server/ports/admin/commands/command_request.hpp"
#include "server/ports/admin/view/listings.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// Lists under names, in the order of `Name`. Gathered apart: looking for a name among the members
/// of a JSON object in order takes as long as there are members.
template <class Name, class Value>
class named_lists {
public:
    void add(const Name& name, Value value) { lists_[name].push_back(std::move(value)); }

    /// `text_of` gives each name a text of its own.
    template <class TextOf>
    [[nodiscard]] json told(TextOf text_of) const {
        json object = json::object();
        auto& members = object.get_ref<json::object_t&>();
        members.reserve(lists_.size());
        for (const auto& [name, values] : lists_) {
            members.emplace_back(text_of(name), values);
        }
        return object;
    }

private:
    std::map<Name, std::vector<Value>> lists_;
};

bytes digits_of(std::int64_t number) {
    return std::to_string(number);
}

json sessions_by_path(const watch_listing& listed) {
    named_lists<bytes_view, std::int64_t> sessions;
    for (const auto& [path, session] : listed.found) {
        sessions.add(path, session.value);
    }
    return {{"path_to_session_ids", sessions.told([](bytes_view path) { return bytes{path}; })}};
}

json paths_by_session(const watch_listing& listed) {
    named_lists<std::int64_t, bytes_view> paths;
    for (const auto& [path, session] : listed.found) {
        paths.add(session.value, path);
    }
    return {{"session_id_to_watched_paths", paths.told(digits_of)}};
}

json summary_of(const watch_listing& listed) {
    std::set<session_id> sessions;
    std::set<bytes_view> paths;
    for (const auto& [path, session] : listed.found) {
        sessions.insert(session);
        paths.insert(path);
    }
    return {
        {"num_connections", sessions.size()},
        {"num_paths", paths.size()},
        {"num_total_watches", listed.found.size()}};
}

/// With `with_statistics` as `connections` shows them, else as `stats` does, which has the server's
/// own numbers before them.
void answer_with_connections(const command_request& asked, bool with_statistics) {
    const auto list = [&core = asked.core,
                       then = asked.then,
                       name = asked.command.name,
                       with_statistics](json server) {
        if (!server["error"].is_null()) {
            return then(std::move(server));
        }
        core.ask_in_slices(
            connection_listing{},
            &connection_listing::step,
            [with_statistics, then, name, server](const connection_listing& listed) mutable {
                json connections = json::array();
                for (const connection_facts& each : listed.found) {
                    connections.push_back(connection_json(each, with_statistics));
                }
                json told = with_statistics ? json::object() : std::move(server);
                told.erase("command");
                told.erase("error");
                told["connections"] = std::move(connections);
                told["secure_connections"] = json::array();
                then(command_answer(name, std::move(told)));
            }
        );
    };
    answer_from_core(
        {asked.command, asked.core, asked.effective_configuration, asked.http, asked.by, list},
        server_and_sizes_now,
        server_and_sizes_json
    );
}

void answer_with_watches(
    const command_request& asked, watch_listing empty, json (*tell)(const watch_listing&)
) {
    asked.core.ask_in_slices(
        std::move(empty),
        &watch_listing::step,
        [then = asked.then, name = asked.command.name, tell](watch_listing& listed) {
            if (!listed.is_serving) {
                return then(command_error(name, not_serving));
            }
            std::sort(listed.found.begin(), listed.found.end());
            listed.found.erase(
                std::unique(listed.found.begin(), listed.found.end()), listed.found.end()
            );
            then(command_answer(name, tell(listed)));
        }
    );
}

} // namespace

void answer_connections(const command_request& asked) {
    answer_with_connections(asked, true);
}

void answer_stats(const command_request& asked) {
    answer_with_connections(asked, false);
}

void answer_dump(const command_request& asked) {
    asked.core.ask_in_slices(
        session_listing{},
        &session_listing::step,
        [&core = asked.core, then = asked.then, by = asked.by, name = asked.command.name](
            const session_listing& sessions
        ) {
            if (!sessions.is_serving) {
                return then(command_error(name, not_serving));
            }
            named_lists<std::int64_t, std::int64_t> expiring;
            for (const session_facts& each : sessions.found) {
                expiring.add(each.deadline / std::chrono::milliseconds{1}, each.id.value);
            }
            core.ask_in_slices(
                ephemeral_listing{by},
                &ephemeral_listing::step,
                [then, name, expiry = expiring.told(digits_of)](const ephemeral_listing& listed) {
                    named_lists<std::int64_t, bytes_view> paths;
                    for (const auto& [session, path] : listed.found) {
                        paths.add(session.value, path);
                    }
                    then(command_answer(
                        name,
                        {{"expiry_time_to_session_ids", expiry},
                         {"session_id_to_ephemeral_paths", paths.told(digits_of)}}
                    ));
                }
            );
        }
    );
}

void answer_watch_summary(const command_request& asked) {
    answer_with_watches(asked, watch_listing::for_counting(), summary_of);
}

void answer_watches(const command_request& asked) {
    answer_with_watches(asked, {asked.by}, paths_by_session);
}

void answer_watches_by_path(const command_request& asked) {
    answer_with_watches(asked, {asked.by}, sessions_by_path);
}

} // namespace conclave::admin
