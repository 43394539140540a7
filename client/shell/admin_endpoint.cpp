#include "client/shell/admin_endpoint.hpp"

#include "client/shell/stat_json.hpp"
#include "client/shell/text_input.hpp"
#include "client/shell/word_probe.hpp"
#include "common/network/local_token.hpp"

#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell {

namespace {

constexpr std::chrono::seconds identity_limit{2};
constexpr std::chrono::seconds answer_limit{10};

std::vector<client::server_address> named_servers(const shell& in) {
    auto named = client::parse_connect_string(in.chosen().servers());
    return named ? std::move(named->servers) : std::vector<client::server_address>{};
}

/// The result of asking all servers for their endpoints.
struct search {
    std::vector<http_address> found;
    std::vector<std::string> obstacles; ///< one for each server whose endpoint cannot be used
};

/// Whether the endpoint is best reached under the name that the user has given for its server. That
/// holds if it listens everywhere, and for HTTPS at the same address: certificates carry names.
bool shares_host(
    const http_address& named, const client::server_address& server, const whole_answer& said
) {
    const std::string same_address = host_and_port({named.at.host, server.port});
    return named.at.host == "0.0.0.0" || named.at.host == "::" ||
           (named.is_encrypted && std::ranges::count(said.addresses, same_address) != 0);
}

/// Adds the endpoint as it is seen from here.
/// @param wants_tls  then an answer without TLS must not decide who gets the token
void take_endpoint(
    search& to, const client::server_address& server, const whole_answer& said, bool wants_tls
) {
    const server_identity identity = identity_in(said.text);
    if (said.failed || identity.id.empty()) {
        return;
    }
    auto endpoint = parse_admin_endpoint(identity.admin);
    std::string obstacle;
    if (identity.admin == "none" || !endpoint) {
        obstacle = fmt::format(
            "{} has no admin endpoint (admin.enableServer=false, or its port was taken)",
            host_and_port(server)
        );
    } else if (wants_tls && !said.is_encrypted && !endpoint->is_encrypted) {
        obstacle = fmt::format(
            "{} uses TLS neither on this port nor for its admin endpoint: omit the options for TLS",
            server.host
        );
    } else if (shares_host(*endpoint, server, said) ||
               (wants_tls && !said.is_encrypted && !is_loopback(endpoint->at.host))) {
        endpoint->at.host = server.host;
    } else if (is_loopback(endpoint->at.host) && !said.is_this_machine) {
        obstacle = fmt::format(
            "the admin endpoint of {0} listens only on {1}: run this command on {0}, or set "
            "admin.serverAddress there",
            server.host,
            identity.admin
        );
    }
    if (obstacle.empty()) {
        to.found.push_back(*endpoint);
    } else {
        to.obstacles.push_back(std::move(obstacle));
    }
}

search search_endpoints(shell& in) {
    search result;
    const std::vector<client::server_address> servers = named_servers(in);
    const std::vector<whole_answer> said = ask_client_ports(in, servers, "admn", identity_limit);
    for (std::size_t at = 0; at < servers.size(); ++at) {
        take_endpoint(result, servers[at], said[at], in.chosen().session.tls != nullptr);
        if (std::string tenant = identity_in(said[at].text).tenant;
            !objection_to_tenant_name(tenant)) {
            in.note_tenant_of_servers(std::move(tenant));
        }
        if (said[at].failed) {
            result.obstacles.push_back(fmt::format(
                "cannot reach {}: {}", host_and_port(servers[at]), said[at].failed.message()
            ));
        }
    }
    return result;
}

outcome<std::string> proof_in(const std::string& token_file) {
    if (token_file.empty()) {
        return std::string{};
    }
    const auto text = read_text_file(token_file);
    if (!text) {
        return unexpected{text.error()};
    }
    const std::string line = first_line(*text);
    const std::string_view token = text::trim(line);
    constexpr std::size_t size_max = 16U << 10U; // more than the head of a request may have
    if (token.empty() || token.size() > size_max) {
        return failed_because(fmt::format("{} has no token in its first line", token_file));
    }
    return fmt::format("Bearer {}", token);
}

outcome<json> body_of(unsigned status, const std::string& text, const std::string& token_file) {
    json body = json::parse(text, nullptr, false);
    if (!body.is_object()) {
        return failed_because(
            "there is no admin endpoint of Conclave at this address, or it needs https:// before it"
        );
    }
    if (status == 401 && !token_file.empty()) {
        return failed_because(fmt::format(
            "the admin endpoint rejects the token in {}. The right one is on that server, in "
            "admin.tokenFile, or in admin-token in dataDir",
            token_file
        ));
    }
    if (status == 401) {
        return failed_because(
            "authentication required: the admin endpoint needs the operator token. Name a file "
            "that contains it with --token-file; on the server, that is admin.tokenFile, or "
            "admin-token in dataDir"
        );
    }
    if (status < 200 || status > 202) {
        const bool is_text = member_of(body, "detail").is_string();
        return failed_because(is_text ? text_of(body, "detail") : "it was refused");
    }
    return body;
}

std::string_view remedy_for(const whole_answer& said) {
    if (said.failed.message().find("wrong version number") != std::string::npos) {
        return "it does not speak TLS, so omit https://";
    }
    if (said.is_encrypted && said.is_connected && said.failed != std::errc::timed_out) {
        return "for HTTPS, --tls-ca names the authority of its certificate, which must carry this "
               "host name (or use --tls-any-host), and --tls-certificate names yours";
    }
    return "-a says where it is";
}

} // namespace

outcome<http_address> parse_admin_endpoint(const std::string& text, std::uint16_t usual_port) {
    const std::optional<http_origin> found = parse_origin(text, usual_port);
    if (!found) {
        return misused(
            fmt::format("\"{}\" is not the address of an admin endpoint: expected host:port", text)
        );
    }
    return http_address{{found->at.host, found->at.port}, found->is_encrypted};
}

server_identity identity_in(std::string_view answer) {
    return {
        line_value(answer, "Server"), line_value(answer, "Admin"), line_value(answer, "Tenant")};
}

void learn_tenant(shell& in) {
    if (in.tenant().empty()) {
        static_cast<void>(search_endpoints(in));
    }
}

outcome<http_address> find_admin_endpoint(shell& in) {
    if (!in.chosen().admin.empty()) {
        return parse_admin_endpoint(in.chosen().admin);
    }
    const search all = search_endpoints(in);
    if (!all.found.empty()) {
        return all.found.front();
    }
    if (!all.obstacles.empty()) {
        return failed_as(
            exit_code::not_connected,
            fmt::format(
                "{}; {}",
                fmt::join(all.obstacles, "; "),
                in.chosen().tenant.empty()
                    ? "--admin HOST:PORT names another endpoint"
                    : "check the tenant with conclave tenant list, or name an endpoint with --admin"
            )
        );
    }
    const std::vector<client::server_address> servers = named_servers(in);
    return http_address{{servers.empty() ? "127.0.0.1" : servers.front().host, usual_admin_port}};
}

std::vector<http_address> find_admin_endpoints(shell& in) {
    if (!in.chosen().admin.empty()) {
        const auto named = parse_admin_endpoint(in.chosen().admin);
        return named ? std::vector{*named} : std::vector<http_address>{};
    }
    return search_endpoints(in).found;
}

outcome<json> ask_admin(
    shell& in,
    const http_address& at,
    std::string_view target,
    const std::string& token_file,
    std::string_view method,
    std::string_view body,
    std::chrono::milliseconds patience
) {
    const auto proof = proof_in(token_file);
    if (!proof) {
        return unexpected{proof.error()};
    }
    const client::settings& chosen = in.chosen().session;
    const client::settings security = at.is_encrypted ? security_for_https(chosen) : chosen;
    const std::string whole_target =
        in.tenant().empty()
            ? std::string{target}
            : fmt::format("{}{}tenant={}", target, target.contains('?') ? '&' : '?', in.tenant());
    std::optional<exchange> call;
    const auto send = [&](const http_address& to, const http_call& request) {
        const auto limit = std::max(
            patience, std::min<std::chrono::milliseconds>(answer_limit, in.chosen().operation_limit)
        );
        return call.emplace(send_http(in.loop(), to, security, request, reading::whole))
            .take_answer({clock::now() + limit});
    };
    const auto request_with = [&](const std::string& authorization) {
        return http_call{method, whole_target, {{"Authorization", authorization}}, body};
    };
    // The refusal of a body closes the connection, which `read_local_token` needs open.
    const bool asks_first = proof->empty() && !body.empty();
    whole_answer said =
        send(at, asks_first ? http_call{"GET", "/v1/tenants", {}} : request_with(*proof));
    if (!said.failed && proof->empty() && names_token_file(call->response())) {
        const auto token = read_local_token(
            call->response(), {{at.at.host, at.at.port}, at.is_encrypted}, call->descriptor()
        );
        if (!token) {
            return failed_because("authentication required: " + token.error());
        }
        said = send(
            {{token->server.host, at.at.port}, at.is_encrypted}, request_with(token->authorization)
        );
    } else if (!said.failed && asks_first) {
        said = send(at, request_with({}));
    }
    if (said.failed && said.failed != std::errc::bad_message) {
        return failed_as(
            said.failed == std::errc::interrupted ? exit_code::interrupted
                                                  : exit_code::not_connected,
            fmt::format(
                "the admin endpoint {} does not answer: {}; {}",
                to_string(at),
                said.failed.message(),
                remedy_for(said)
            )
        );
    }
    return body_of(call->response().status(), said.text, token_file);
}

} // namespace conclave::shell
