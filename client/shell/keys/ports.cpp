#include "client/shell/keys/ports.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/word_probe.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell::keys {

namespace {

/// Reads "[https://]host[:port],...".
outcome<std::vector<http_address>> parse_ports(const std::string& list, bool prefers_tls) {
    constexpr std::uint16_t etcd_port = 2379;
    std::vector<http_address> ports;
    for (const std::string_view each : text::split(list, ',')) {
        const auto read = parse_admin_endpoint(std::string{each}, etcd_port);
        if (!read) {
            return misused(fmt::format(
                "--etcd: \"{}\" is not an address: expected [https://]host:port",
                text::printable(each)
            ));
        }
        ports.push_back(
            {read->at, read->is_encrypted || (prefers_tls && !each.starts_with("http://"))}
        );
    }
    return ports;
}

/// A server that hangs delays the command only briefly, unless no other one answers.
std::vector<whole_answer>
ask_identities(shell& in, const std::vector<client::server_address>& servers) {
    constexpr std::chrono::milliseconds brief{1000};
    const std::chrono::milliseconds limit = in.chosen().open_limit;
    const auto said = ask_servers(in.loop(), servers, "admn", std::min(brief, limit));
    const bool is_answered =
        std::ranges::any_of(said, [](const whole_answer& each) { return !each.failed; });
    return is_answered || limit <= brief ? said : ask_servers(in.loop(), servers, "admn", limit);
}

/// The answer to `admn` on a client port with TLS; "" if there is none.
std::string identity_over_tls(shell& in, const client::server_address& server) {
    constexpr int line_count_max = 16;
    const wait_limit limit{clock::now() + in.chosen().open_limit};
    exchange asked{in.loop(), server, in.chosen().session, "admn", reading::by_line};
    const std::error_code failed = asked.await_connection(limit);
    std::string text;
    for (int count = 0; !failed && count < line_count_max; ++count) {
        const auto line = asked.next_line(limit);
        if (!line) {
            break;
        }
        text += *line + '\n';
    }
    return text;
}

/// The port of one server as it is seen from here, or why there is none.
result<http_address, std::string>
port_of(shell& in, const client::server_address& server, whole_answer said) {
    const std::string name = host_and_port(server);
    const bool wants_tls = in.chosen().session.tls != nullptr;
    if (wants_tls && identity_in(said.text).id.empty() && said.failed != std::errc::timed_out) {
        said.text = identity_over_tls(in, server);
    }
    if (said.failed && said.text.empty()) {
        return unexpected{fmt::format("cannot reach {}: {}", name, said.failed.message())};
    }
    // The server names unencrypted ports first.
    auto named = parse_ports(line_value(said.text, "Etcd"), false);
    std::string obstacle = fmt::format(
        "{} names no port for etcd clients ({})",
        name,
        wants_tls ? "etcd.secureClientPort" : "etcd.clientPort"
    );
    for (http_address each : named ? *named : std::vector<http_address>{}) {
        if (wants_tls && !each.is_encrypted) {
            continue;
        }
        if (is_loopback(each.at.host) && !said.is_this_machine && !is_loopback(server.host)) {
            obstacle = fmt::format(
                "{0} serves etcd clients only on {1}: run this command on {0}, or set "
                "etcd.clientPortAddress there",
                server.host,
                host_and_port(each.at)
            );
            continue;
        }
        // A certificate must carry the name that the user has given, not one from an unencrypted
        // answer.
        if (each.is_encrypted || each.at.host == "0.0.0.0" || each.at.host == "::") {
            each.at.host = server.host;
        }
        return each;
    }
    return unexpected{obstacle};
}

} // namespace

outcome<std::vector<http_address>> find_ports(shell& in) {
    const shell_settings& chosen = in.chosen();
    if (!chosen.etcd.empty()) {
        return parse_ports(chosen.etcd, chosen.session.tls != nullptr);
    }
    const auto named = client::parse_connect_string(chosen.servers());
    if (!named) {
        return misused(fmt::format(
            "invalid servers \"{}\": expected host:port,host:port",
            text::printable(chosen.servers())
        ));
    }
    const auto said = ask_identities(in, named->servers);
    std::vector<http_address> ports;
    std::string obstacle;
    for (std::size_t at = 0; at < said.size(); ++at) {
        if (const auto found = port_of(in, named->servers[at], said[at])) {
            ports.push_back(*found);
        } else if (obstacle.empty()) {
            obstacle = found.error();
        }
    }
    if (in.loop().is_interrupted()) {
        return failed_with(std::make_error_code(std::errc::interrupted), {});
    }
    if (ports.empty()) {
        return failed_as(
            exit_code::not_connected, obstacle + "; --etcd HOST:PORT names another port"
        );
    }
    return ports;
}

} // namespace conclave::shell::keys
