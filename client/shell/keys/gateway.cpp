#include "client/shell/keys/gateway.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell::keys {

namespace {

/// Clients of etcd recognize errors by their texts.
struct known_refusal {
    std::string_view text;
    exit_code code;
    std::string_view remedy;
};

constexpr known_refusal known_refusals[] = {
    {"user name is empty",
     exit_code::not_permitted,
     "authentication is enabled, so log in with --etcd-user NAME:PASSWORD"},
    {"authentication failed", exit_code::not_permitted, "check --etcd-user or CONCLAVE_ETCD_USER"},
    {"permission denied",
     exit_code::not_permitted,
     "no role of this user allows it (etcdctl user get NAME --detail)"},
    {"invalid auth token", exit_code::not_permitted, "try again"},
    {"lease not found", exit_code::no_node, "it may have expired"},
    {"has been compacted", exit_code::failed, "use a later revision"},
    {"future revision", exit_code::failed, "use an earlier revision"},
    {"space exceeded",
     exit_code::failed,
     "the history of keys counts too, and only conclave kv compact frees it; see conclave why "
     "full"},
    {"no connection available",
     exit_code::not_connected,
     "this server lags, is cut off or has a full disk, so use another one"},
    {"too large", exit_code::failed, "see etcd.maxRequestBytes"},
};

bool mentions(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

bool was_not_executed(std::string_view error) {
    return mentions(error, "no leader") || mentions(error, "no connection available");
}

unexpected<failure> refusal_of(std::string message, std::int64_t grpc_code) {
    constexpr std::int64_t unavailable = 14;
    constexpr std::string_view source = "etcdserver: ";
    if (mentions(message, source)) {
        message.erase(0, message.find(source) + source.size());
    }
    message = text::printable(message);
    for (const known_refusal& each : known_refusals) {
        if (mentions(message, each.text)) {
            return failed_as(each.code, fmt::format("{}: {}", message, each.remedy));
        }
    }
    return failed_as(
        grpc_code == unavailable ? exit_code::not_connected : exit_code::failed,
        "the server answers: " + message
    );
}

outcome<json> first_of(outcome<gateway::stream> opened) {
    if (!opened) {
        return unexpected{opened.error()};
    }
    return std::move(opened->first);
}

} // namespace

gateway::gateway(shell& in, std::vector<http_address> ports, client::settings security)
    : in_(in)
    , ports_(std::move(ports))
    , security_(std::move(security))
    , attempt_limit_(in.chosen().operation_limit) {}

outcome<gateway> gateway::find(shell& in) {
    const std::string& user = in.chosen().etcd_user;
    if (!user.empty() && !mentions(user, ":")) {
        return misused("--etcd-user: the password is missing: expected NAME:PASSWORD");
    }
    if (auto checked = in.must_be_in_tenant(); !checked) {
        return unexpected{checked.error()};
    }
    auto ports = find_ports(in);
    if (!ports) {
        return unexpected{ports.error()};
    }
    const client::settings& chosen = in.chosen().session;
    const bool uses_tls = std::ranges::any_of(*ports, &http_address::is_encrypted);
    return gateway{in, *std::move(ports), uses_tls ? security_for_https(chosen) : chosen};
}

outcome<json> gateway::call_once(std::string_view path, const json& request) {
    return first_of(persist(path, request.dump(), false));
}

outcome<json> gateway::call(std::string_view path, const json& request) {
    return first_of(persist(path, request.dump(), true));
}

outcome<gateway::stream> gateway::open(std::string_view path, const std::string& requests) {
    return persist(path, requests, true);
}

outcome<json> gateway::next(stream& of, clock::time_point until) {
    const auto line = of.lines.next_line({until, is_stopped_});
    if (!line && line.error() == std::errc::timed_out && clock::now() >= until) {
        return json();
    }
    return response_in(line);
}

wait_limit gateway::limit_after(std::chrono::milliseconds time) const {
    return {std::min(end_, clock::now() + std::min(time, attempt_limit_)), is_stopped_};
}

/// Tries each server, and further rounds as long as an election or a restart may take.
outcome<gateway::stream>
gateway::persist(std::string_view path, const std::string& body, bool may_repeat) {
    constexpr std::chrono::milliseconds pause{200};
    const auto deadline =
        clock::now() + (was_answered_ ? in_.chosen().operation_limit : in_.chosen().open_limit);
    for (std::size_t count = 1;; ++count) {
        const outcome<> admitted = log_in();
        auto opened =
            admitted ? attempt(path, body) : outcome<stream>{unexpected{admitted.error()}};
        if (opened) {
            was_answered_ = true;
            return opened;
        }
        failure why = opened.error();
        if (mentions(why.text, "invalid auth token") || mentions(why.text, "auth store is old")) {
            token_.reset();
        } else if (why.code != exit_code::not_connected) {
            return opened;
        } else if (admitted && was_sent_ && !may_repeat && !was_not_executed(why.text)) {
            why.text += "; the change may or may not have been made";
            return unexpected{std::move(why)};
        }
        std::rotate(ports_.begin(), ports_.begin() + 1, ports_.end());
        if (clock::now() >= end_ || (count >= ports_.size() && clock::now() >= deadline)) {
            return opened;
        }
        if (count % ports_.size() == 0) {
            in_.loop().run_for(pause, [] { return false; }); // the next attempt notices Ctrl-C
        }
    }
}

outcome<> gateway::log_in() {
    const std::string& user = in_.chosen().etcd_user;
    if (token_ || user.empty()) {
        return {};
    }
    const std::size_t colon = user.find(':');
    const json request{{"name", user.substr(0, colon)}, {"password", user.substr(colon + 1)}};
    const auto answered = attempt("auth/authenticate", request.dump());
    if (!answered && !mentions(answered.error().text, "authentication is not enabled")) {
        return unexpected{answered.error()};
    }
    token_ = answered ? text_of(answered->first, "token") : "";
    return {};
}

outcome<gateway::stream> gateway::attempt(std::string_view path, const std::string& body) {
    const http_address& to = ports_.front();
    const http_call request{
        "POST",
        fmt::format("/v3/{}", path),
        {{"Grpc-Metadata-Hasleader", "true"}, {"Authorization", token_.value_or("")}},
        body};
    exchange lines = send_http(in_.loop(), to, security_, request, reading::by_line);
    const std::error_code failed = lines.await_connection(limit_after(in_.chosen().open_limit));
    was_sent_ = !failed;
    if (failed) {
        return broken(to.is_encrypted ? "cannot connect with TLS to" : "cannot connect to", failed);
    }
    // The head adds nothing: an error is described in the body too.
    auto first = response_in(lines.next_line(limit_after(attempt_limit_)));
    if (!first) {
        return unexpected{first.error()};
    }
    return stream{std::move(lines), *std::move(first)};
}

outcome<json> gateway::response_in(const result<std::string, std::error_code>& line) {
    if (!line) {
        const bool is_foreign = line.error() == std::errc::bad_message;
        return broken(is_foreign ? "no HTTP response from" : "no answer from", line.error());
    }
    json read = json::parse(*line, nullptr, false);
    if (read.is_discarded() && line->starts_with("{\"")) {
        return broken("incomplete answer from", std::make_error_code(std::errc::connection_reset));
    }
    const json& error = member_of(read, "error").is_object() ? member_of(read, "error") : read;
    if (const std::string message = text_of(error, "message"); !message.empty()) {
        return refusal_of(message, number_of(error, error.contains("code") ? "code" : "grpc_code"));
    }
    json response = std::move(read.contains("result") ? read["result"] : read);
    if (!response.contains("header")) {
        return failed_because(fmt::format(
            "{} does not answer as a port for etcd clients does: check --etcd",
            host_and_port(ports_.front().at)
        ));
    }
    const std::string reason = text_of(response, "cancel_reason");
    if (!reason.empty() && number_of(response, "compact_revision") == 0) {
        return refusal_of(reason, 0);
    }
    return response;
}

unexpected<failure> gateway::broken(std::string_view what, const std::error_code& why) const {
    if (why == std::errc::interrupted) {
        return failed_with(why, {});
    }
    return failed_as(
        exit_code::not_connected,
        fmt::format(
            "{} {}: {}{}",
            what,
            host_and_port(ports_.front().at),
            why.message(),
            was_answered_ ? "" : "; check that it serves etcd clients, and the options for TLS"
        )
    );
}

} // namespace conclave::shell::keys
