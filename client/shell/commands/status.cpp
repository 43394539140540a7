/// How all servers of an ensemble are.
#include "client/shell/admin_endpoint.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/ensemble_members.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/voter_wait.hpp"
#include "client/shell/word_probe.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <set>

namespace conclave::shell::commands {

namespace {

constexpr std::chrono::milliseconds answer_limit{3000};
constexpr std::size_t servers_max = 255;

using table_row = std::vector<std::string>;

/// A server that was asked.
struct asked_server {
    client::server_address at;
    whole_answer said;

    [[nodiscard]] bool is_serving() const {
        return !said.failed && !line_value(said.text, "Mode").empty();
    }
};

/// "3.9.4-conclave-0.1.0, built on ..." is "3.9.4" and "0.1.0"; ZooKeeper has only the first.
std::pair<std::string, std::string> versions_in(std::string_view text) {
    constexpr std::string_view mark = "-conclave-";
    const std::string_view whole = text.substr(0, text.find_first_of(", "));
    const std::size_t at = whole.find(mark);
    return {
        std::string{whole.substr(0, whole.find('-'))},
        at == std::string_view::npos ? "" : std::string{whole.substr(at + mark.size())}};
}

/// Programs find ZooKeeper's version in `version`, and with JSON Conclave's in a column of its own.
void add_version(table_row& to, std::string_view text, const screen& output) {
    const auto [zookeeper, conclave] = versions_in(text);
    if (output.chosen_look() == look::json) {
        to.push_back(zookeeper);
        to.push_back(conclave);
    } else {
        const bool names_conclave = output.is_terminal() && !conclave.empty();
        to.push_back(names_conclave ? "Conclave " + conclave : zookeeper);
    }
}

table_row row_of(const asked_server& server, const screen& output) {
    const whole_answer& said = server.said;
    if (said.failed) {
        return {host_and_port(server.at), fmt::format("down: {}", said.failed.message())};
    }
    if (!line_value(said.text, "Witness").empty()) {
        return {host_and_port(server.at), "witness: damaged checkpoint, only votes"};
    }
    if (!server.is_serving()) {
        const std::string first{text::trim(said.text.substr(0, said.text.find('\n')))};
        return {
            host_and_port(server.at),
            first.empty() ? "closed the connection" : "says: " + text::printable(first)};
    }
    table_row made{
        host_and_port(server.at),
        line_value(said.text, "Mode"),
        line_value(said.text, "Node count"),
        line_value(said.text, "Connections"),
        line_value(said.text, "Outstanding"),
        line_value(said.text, "Latency min/avg/max"),
        line_value(said.text, "Zxid")};
    add_version(made, line_value(said.text, "Zookeeper version"), output);
    return made;
}

/// Asks those that were not asked yet. One server may have several names.
void ask_more(
    shell& in, std::vector<asked_server>& asked, std::vector<client::server_address> more
) {
    std::erase_if(more, [&](const client::server_address& each) {
        return std::any_of(asked.begin(), asked.end(), [&](const asked_server& one) {
            return one.at == each;
        });
    });
    more.resize(std::min(more.size(), servers_max - std::min(servers_max, asked.size())));
    std::vector<whole_answer> said = ask_client_ports(in, more, "srvr", answer_limit);
    for (std::size_t at = 0; at < more.size(); ++at) {
        const std::vector<std::string>& addresses = said[at].addresses;
        const bool is_known = std::any_of(asked.begin(), asked.end(), [&](const asked_server& one) {
            return std::find_first_of(
                       addresses.begin(),
                       addresses.end(),
                       one.said.addresses.begin(),
                       one.said.addresses.end()
                   ) != addresses.end();
        });
        if (!is_known) {
            asked.push_back({more[at], std::move(said[at])});
        }
    }
}

/// The rows of members whose client port is not known, and which are none of the servers that were
/// asked.
struct hidden_members {
    std::vector<table_row> rows;
    std::size_t down_count = 0;
};

/// @param obstacle  why the member was not asked
table_row row_of(const ensemble_member& member, const std::string& obstacle) {
    const std::string name = fmt::format("server {} ({})", member.id, member.peer_address);
    if (!member.is_linked) {
        return {name, "unknown: " + obstacle};
    }
    if (*member.is_linked) {
        return {name, "running; " + obstacle};
    }
    return {name, "down" + (member.last_error.empty() ? "" : ": " + member.last_error)};
}

hidden_members find_hidden(
    shell& in, const std::vector<asked_server>& asked, std::vector<ensemble_member> members
) {
    std::erase_if(members, [](const auto& each) { return each.client_address.has_value(); });
    if (members.empty()) {
        return {};
    }
    const bool uses_tls = in.chosen().session.tls != nullptr;
    const std::string obstacle =
        uses_tls ? "name its port for TLS with -s" : "its server line has no ;CLIENTPORT";
    std::vector<client::server_address> running; // perhaps without a quorum
    for (const asked_server& each : asked) {
        if (!each.said.failed) {
            running.push_back(each.at);
        }
    }
    std::set<std::string> ids;
    for (const whole_answer& each : ask_client_ports(in, running, "admn", answer_limit)) {
        ids.insert(identity_in(each.text).id);
    }
    const bool is_each_identified = !ids.contains("") && ids.size() == running.size();
    std::erase_if(members, [&](const auto& each) { return ids.contains(each.id); });
    const std::size_t other_count = asked.size() - ids.size() + ids.count("");
    if (members.size() <= other_count) {
        return {};
    }
    if (!is_each_identified) { // these servers do not say which of the members they are
        return {
            {{fmt::format("{} more members", members.size() - other_count),
              uses_tls ? "unknown: name their ports for TLS with -s"
                       : "unknown: their server lines have no ;CLIENTPORT"}},
            0};
    }
    // The servers that were asked and are down are among the members that are down.
    for (std::size_t left = other_count; left > 0; --left) {
        const auto down = std::find_if(members.begin(), members.end(), [](const auto& each) {
            return !each.is_linked.value_or(true);
        });
        members.erase(down == members.end() ? members.begin() : down);
    }
    hidden_members found;
    for (const ensemble_member& each : members) {
        found.rows.push_back(row_of(each, obstacle));
        found.down_count += each.is_linked.value_or(true) ? 0 : 1;
    }
    return found;
}

/// The endpoint that the user has named, or the usual port of each host.
std::vector<http_address> takeover_endpoints(shell& in, const std::vector<asked_server>& asked) {
    if (!in.chosen().admin.empty()) {
        return find_admin_endpoints(in);
    }
    std::vector<client::server_address> usual;
    for (const asked_server& each : asked) {
        const client::server_address at{each.at.host, usual_admin_port};
        if (std::find(usual.begin(), usual.end(), at) == usual.end()) {
            usual.push_back(at);
        }
    }
    constexpr std::chrono::milliseconds limit{500}; // a firewall must not delay the command
    const auto said = ask_servers(in.loop(), usual, "GET /livez HTTP/1.0\r\n\r\n", limit);
    std::vector<http_address> found;
    for (std::size_t at = 0; at < usual.size(); ++at) {
        if (!said[at].failed) {
            found.push_back({usual[at]});
        }
    }
    return found;
}

/// Adds a row for each Conclave server that follows these servers, if they are ZooKeeper's.
void add_takeovers(shell& in, const std::vector<asked_server>& asked, answer::table& to) {
    const bool is_conclave = std::any_of(asked.begin(), asked.end(), [](const asked_server& each) {
        return !versions_in(line_value(each.said.text, "Zookeeper version")).second.empty();
    });
    if (is_conclave) {
        return;
    }
    for (const http_address& each : takeover_endpoints(in, asked)) {
        auto said = ask_admin(in, each, "/v1/takeover", in.chosen().token_file);
        if (!said || !said->contains("lag_ms")) {
            continue;
        }
        const auto field = [&](const char* name) {
            const auto& value = (*said)[name];
            return text::printable(value.is_string() ? value.get<std::string>() : value.dump());
        };
        const std::string mode = fmt::format(
            "takeover: {}, lag {} ms, {}",
            field("state"),
            field("lag_ms"),
            field("is_ready") == "true" ? "ready" : "not ready"
        );
        to.rows.push_back({to_string(each), mode, field("node_count"), "", "", "", field("zxid")});
    }
}

/// Returns the answers to `admn` of the running servers that may be Conclave's.
std::vector<asked_server> ask_for_reports(shell& in, const std::vector<asked_server>& asked) {
    std::vector<client::server_address> running;
    for (const asked_server& each : asked) {
        const std::string version = line_value(each.said.text, "Zookeeper version");
        if (!each.said.failed && (version.empty() || !versions_in(version).second.empty())) {
            running.push_back(each.at);
        }
    }
    std::vector<asked_server> reports;
    for (whole_answer& each : ask_client_ports(in, running, "admn", answer_limit)) {
        reports.push_back({running[reports.size()], std::move(each)});
    }
    return reports;
}

/// A server keeps its mode while its disk stalls or it catches up.
bool sends_clients_away(const asked_server& server, const std::vector<asked_server>& reports) {
    return line_value(server.said.text, "Mode") != "read-only" &&
           std::any_of(reports.begin(), reports.end(), [&](const asked_server& each) {
               return each.at == server.at && !line_value(each.said.text, "Clients").empty();
           });
}

/// Each failing server has its own reason. The others describe the same ensemble, so the most
/// detailed of their reports is enough. Remarks leave the output for programs unchanged.
void remark_on_health(shell& in, const std::vector<asked_server>& reports) {
    std::string degraded;
    for (const asked_server& each : reports) {
        const std::string health = text::without_controls(line_value(each.said.text, "Health"));
        const std::string line = fmt::format("{} reports {}", host_and_port(each.at), health);
        if (health.starts_with("failing")) {
            in.output().remark(line);
        } else if (!health.empty() && line.size() > degraded.size()) {
            degraded = line;
        }
    }
    if (!degraded.empty()) {
        in.output().remark(degraded);
    }
}

/// Shows how far the members are from the declared ones. The longest report is that of a server
/// that still waits, if there is one.
void remark_on_declared_members(shell& in, const std::vector<asked_server>& reports) {
    std::string longest;
    for (const asked_server& each : reports) {
        const std::string line = text::without_controls(line_value(each.said.text, "Members"));
        longest = line.size() > longest.size() ? line : longest;
    }
    if (!longest.empty()) {
        const bool has_only_rows = in.output().chosen_look() == look::json;
        has_only_rows ? in.output().remark(longest) : in.print(answer::done{longest});
    }
}

} // namespace

outcome<> status(shell& in, const arguments& given) {
    if (given.has("voters") || given.has("t")) {
        return await_voters(in, given);
    }
    std::vector<asked_server> servers;
    if (auto named = client::parse_connect_string(in.chosen().servers())) {
        ask_more(in, servers, std::move(named->servers));
    }
    const std::vector<ensemble_member> members = find_members(in);
    std::vector<client::server_address> others;
    for (const ensemble_member& each : members) {
        if (each.client_address) {
            others.push_back(*each.client_address);
        }
    }
    ask_more(in, servers, std::move(others));

    const bool is_for_programs = in.output().chosen_look() == look::json;
    answer::table table{
        {"server", "mode", "nodes", "connections", "outstanding", "latency_ms", "zxid", "version"},
        {}};
    if (is_for_programs) {
        table.columns.emplace_back("conclave_version");
    }
    const std::vector<asked_server> reports = ask_for_reports(in, servers);
    std::size_t down_count = 0;
    for (const asked_server& each : servers) {
        table.rows.push_back(row_of(each, in.output()));
        down_count += each.is_serving() && !sends_clients_away(each, reports) ? 0 : 1;
    }
    hidden_members hidden = find_hidden(in, servers, members);
    std::move(hidden.rows.begin(), hidden.rows.end(), std::back_inserter(table.rows));
    down_count += hidden.down_count;
    const std::size_t server_count = table.rows.size();
    add_takeovers(in, servers, table);
    in.print(table);
    remark_on_health(in, reports);
    remark_on_declared_members(in, reports);
    if (down_count > 0) {
        return failed_as(
            exit_code::not_connected,
            fmt::format("{} of {} servers are not serving requests", down_count, server_count)
        );
    }
    return {};
}

} // namespace conclave::shell::commands
