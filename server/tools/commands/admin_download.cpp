#include "server/tools/commands/admin_download.hpp"

#include "server/version.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <string_view>

namespace conclave {

namespace {

constexpr unsigned http_ok = 200;

std::string detail_of(const bytes& body) {
    const auto problem = nlohmann::json::parse(body, nullptr, false);
    return problem.is_object() && problem.contains("detail") && problem["detail"].is_string()
               ? problem["detail"].get<std::string>()
               : std::string{};
}

/// One request and its response, on a connection of their own.
class admin_exchange {
public:
    admin_exchange(const admin_address& from, function_ref<bool(bytes_view)> sink)
        : from_(from), sink_(sink) {}

    result<download_outcome, download_failure>
    run(std::string_view method, const std::string& target, bytes_view content = {}) {
        const http_call call{
            method,
            target,
            {{"User-Agent", fmt::format("conclaved/{}", program_version)},
             {"Accept", "*/*"},
             {"Conclave-Confirmation", method == "GET" ? "follows" : ""},
             {"Authorization", from_.authorization}},
            content};
        try {
            remote::stream server{from_.origin.at, from_.patience};
            if (from_.origin.is_encrypted) {
                server.secure(*from_.keys, "http/1.1");
            }
            is_reached_ = true;
            server.send(serialize(call, from_.origin.at));
            bytes body;
            while (!response_.is_done()) {
                const bytes_view input = server.receive();
                if (const std::error_code failed = response_.read(input, body)) {
                    return unexpected{failure_of(failed, input.empty())};
                }
                if (!take_body(body)) {
                    break;
                }
            }
            return outcome(server, body);
        } catch (const remote::stream_failure& failed) {
            return unexpected{failure_of(failed)};
        }
    }

private:
    /// The body of a refusal stays. @return false to stop the transfer
    bool take_body(bytes& body) {
        constexpr std::size_t problem_size_max = std::size_t{64} << 10U;
        if (!is_accepted()) {
            return body.size() < problem_size_max;
        }
        const bool continues = body.empty() || sink_(body);
        body.clear();
        return continues;
    }

    [[nodiscard]] bool is_accepted() const { return response_.status() == http_ok; }

    [[nodiscard]] download_outcome outcome(const remote::stream& server, const bytes& body) const {
        download_outcome made;
        made.status = response_.status();
        made.problem = detail_of(body);
        made.cluster = response_.field("Conclave-Cluster");
        made.expects_confirmation = response_.field("Conclave-Confirmation") == "expected";
        made.lacks_leader = response_.field("Conclave-Has-Leader") == "false";
        if (from_.authorization.empty() && names_token_file(response_)) {
            made.token = read_local_token(response_, from_.origin, server.socket().get());
        }
        return made;
    }

    [[nodiscard]] download_failure failure(std::string_view step, std::string_view reason) const {
        return {fmt::format("the admin endpoint {} {}: {}", to_string(from_), step, reason)};
    }

    [[nodiscard]] download_failure failure_of(const std::error_code& failed, bool has_ended) const {
        std::string_view step = "gave no whole answer";
        if (!response_.has_begun()) {
            step = "closed without an answer. Either its server has stopped, or it does not speak "
                   "HTTP, so this may be the port for clients or for HTTPS";
        } else if (response_.status() == 0 && !has_ended) {
            step = "does not speak HTTP, so this may be the port for clients or for HTTPS";
        }
        download_failure made = failure(step, failed.message());
        made.is_aborted = is_accepted();
        return made;
    }

    [[nodiscard]] download_failure failure_of(const remote::stream_failure& failed) const {
        using enum remote::stream_failure::kind;
        download_failure made = failure(step_of(failed.which()), failed.what());
        made.is_unreached = !is_reached_ && failed.which() != unusable_file;
        made.is_untrusted = failed.which() == untrusted;
        made.is_aborted = failed.which() == broken && is_accepted();
        return made;
    }

    [[nodiscard]] static std::string_view step_of(remote::stream_failure::kind which) {
        using enum remote::stream_failure::kind;
        switch (which) {
        case unreached:
            return "cannot be reached";
        case unusable_file:
            return "cannot be asked, because a TLS file cannot be used";
        case no_tls:
            return "accepts no TLS connection";
        case untrusted:
            return "has no valid certificate";
        case silent:
        case broken:
            break;
        }
        return "gave no whole answer";
    }

    const admin_address& from_;
    function_ref<bool(bytes_view)> sink_;
    response_reader response_;
    bool is_reached_ = false; ///< with TLS, after its handshake
};

} // namespace

result<admin_address, std::string> parse_admin_address(const std::string& text) {
    const std::optional<http_origin> origin = parse_origin(text);
    if (!origin) {
        return unexpected{fmt::format(
            "invalid address \"{}\": expected HOST:PORT or https://HOST:PORT of an admin endpoint",
            text::printable(text)
        )};
    }
    return admin_address{*origin, {}};
}

std::string to_string(const admin_address& address) {
    return to_string(address.origin.at);
}

result<download_outcome, download_failure> download(
    const admin_address& from,
    const std::string& target,
    function_ref<bool(bytes_view)> sink,
    bytes_view body
) {
    return admin_exchange{from, sink}.run(body.empty() ? "GET" : "POST", target, body);
}

result<void, std::string> confirm_backup(const admin_address& to) {
    constexpr unsigned http_no_content = 204;
    const auto ignore = [](bytes_view) {
        return true;
    };
    const auto answer = admin_exchange{to, ignore}.run("POST", "/v1/backup/confirmation");
    if (!answer) {
        return unexpected{answer.error().text};
    }
    if (answer->status != http_no_content) {
        return unexpected{fmt::format(
            "the admin endpoint {} answered POST /v1/backup/confirmation with status {}",
            to_string(to),
            answer->status
        )};
    }
    return {};
}

} // namespace conclave
