#include "server/tools/from_zookeeper/takeover/discovery.hpp"

#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/tools/from_zookeeper/takeover/connection.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <conclave/protocol.hpp>
#include <conclave/text.hpp>

#include <future>

namespace conclave::takeover {

namespace {

/// Sends one frame of the client protocol. @return the reply, valid until the next call
bytes_view call(connection& server, const auto&... fields) {
    bytes request;
    {
        const jute::frame_scope frame{request};
        jute::writer{request}(fields...);
    }
    server.send(request);
    return server.in().text();
}

result<server_list, std::string> read_members(const endpoint& address) {
    constexpr std::int32_t timeout_ms = 10'000;
    auto socket = fence::dial(address);
    if (!socket) {
        return unexpected{socket.error().text};
    }
    connection server{std::move(*socket)};
    const bytes password(session_password_size, '\0');
    call(server, connect_request{0, {}, timeout_ms, {}, password, {}}, /*read-only*/ false);
    jute::reader reply{call(
        server, xid{1}, static_cast<std::int32_t>(opcode::get_data), tree::config_path, false
    )};
    xid number;
    zxid at;
    std::int32_t error = 0;
    bytes text;
    reply(number, at, error, text);
    call(server, xid{2}, static_cast<std::int32_t>(opcode::close_session));
    static_cast<void>(server.await_end(std::chrono::seconds{1})); // else the server logs a warning
    if (error != 0 || text.empty()) {
        return unexpected{std::string{"it does not let this client read /zookeeper/config"}};
    }
    return parse_members(text, address.host);
}

result<server_list, std::string> ask_for_members(const endpoint& server) {
    const auto answer = ask_word(server, "srvr");
    if (!answer) {
        return unexpected{answer.error()};
    }
    if (is_from_conclave(*answer)) {
        return unexpected{std::string{"it is a Conclave server"}};
    }
    const std::string mode = value_in(*answer, "Mode:");
    if (mode == "standalone") {
        refuse(
            "{} is a standalone ZooKeeper server, which has no port for other servers. Follow its "
            "files on its own machine: name its zoo.cfg with --files or takeover.files",
            to_string(server)
        );
    }
    if (mode.empty()) {
        return unexpected{std::string{"no ZooKeeper server is serving clients without TLS there"}};
    }
    return read_members(server);
}

} // namespace

result<std::string, std::string> ask_word(const endpoint& server, std::string_view word) {
    constexpr std::size_t answer_size_max = std::size_t{256} << 10;
    auto socket = fence::dial(server);
    if (!socket) {
        return unexpected{socket.error().text};
    }
    connection asked{std::move(*socket)};
    asked.send(word);
    return std::string{asked.in().peek(answer_size_max)};
}

std::string value_in(std::string_view answer, std::string_view name) {
    for (const std::string_view line : text::split(answer, '\n')) {
        if (line.starts_with(name)) {
            return text::printable(text::trim(line.substr(name.size())));
        }
    }
    return {};
}

bool is_from_conclave(std::string_view answer) {
    return value_in(answer, "Zookeeper version:").find("-conclave-") != std::string::npos;
}

std::optional<endpoint> find_serving_zookeeper(const std::vector<endpoint>& servers) {
    std::vector<std::future<result<std::string, std::string>>> answers;
    answers.reserve(servers.size());
    for (const endpoint& each : servers) {
        answers.push_back(std::async(std::launch::async, ask_word, each, "srvr"));
    }
    for (std::size_t index = 0; index < servers.size(); ++index) {
        const auto answer = answers[index].get();
        const std::string mode = answer ? value_in(*answer, "Mode:") : "";
        if (!mode.empty() && mode != "read-only" && !is_from_conclave(*answer)) {
            return servers[index];
        }
    }
    return std::nullopt;
}

result<server_list, std::string> discover_members(const std::vector<endpoint>& servers) {
    std::optional<std::pair<endpoint, server_list>> first;
    std::vector<std::string> problems;
    for (const endpoint& each : servers) {
        const auto members = ask_for_members(each);
        if (!members) {
            problems.push_back(fmt::format("{}: {}", to_string(each), members.error()));
        } else if (!first) {
            first = {each, *members};
        } else if (!share_a_server(first->second, *members)) {
            refuse(
                "{} and {} belong to different ensembles; name the servers of one",
                to_string(first->first),
                to_string(each)
            );
        }
    }
    if (!first) {
        return unexpected{fmt::format(
            "cannot ask ZooKeeper for its members ({}). Check the addresses. If clients need TLS "
            "or a login, name the quorum ports with --quorum or takeover.quorum",
            fmt::join(problems, "; ")
        )};
    }
    return first->second;
}

} // namespace conclave::takeover
