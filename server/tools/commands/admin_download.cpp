#include "server/tools/commands/admin_download.hpp"

#include "server/ports/admin/http/http_message.hpp"
#include "server/tools/commands/socket_owner.hpp"
#include "server/version.hpp"

#include <conclave/text.hpp>

#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <string_view>

namespace conclave {

namespace {

namespace http = boost::beast::http;

constexpr unsigned http_ok = 200;
constexpr unsigned http_unauthorized = 401;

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
        : from_(from), sink_(sink) {
        expect_response();
    }

    result<download_outcome, download_failure>
    run(std::string_view method, const std::string& target) {
        try {
            remote::stream server{
                {from_.host, text::parse_port(from_.port).value()}, from_.patience};
            if (from_.is_secure) {
                server.secure(*from_.keys, "http/1.1");
            }
            is_reached_ = true;
            server.send(request_for(method, target));
            if (const boost::system::error_code failed = read_response(server)) {
                return unexpected{failure_of(failed)};
            }
            return outcome(server);
        } catch (const remote::stream_failure& failed) {
            return unexpected{failure_of(failed)};
        }
    }

private:
    void expect_response() {
        constexpr std::uint32_t head_size_max = 100U << 10U; // a proxy may add long fields
        parser_.emplace();
        parser_->header_limit(head_size_max);
        parser_->body_limit(std::numeric_limits<std::uint64_t>::max());
    }

    [[nodiscard]] std::string
    request_for(std::string_view method, const std::string& target) const {
        const std::string proof = text::without_controls(from_.authorization);
        return fmt::format(
            "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: conclaved/{}\r\nAccept: */*\r\n{}\r\n{}\r\n",
            method,
            target,
            to_string(from_),
            program_version,
            method == "GET" ? "Conclave-Confirmation: follows" : "Content-Length: 0",
            proof.empty() ? "" : fmt::format("Authorization: {}\r\n", proof)
        );
    }

    /// Returns without an error also if the sink has stopped the transfer.
    boost::system::error_code read_response(remote::stream& server) {
        constexpr std::size_t piece_size = std::size_t{256} << 10U;
        bytes piece(piece_size, '\0');
        bytes input;
        bytes_view unread;
        for (boost::system::error_code failed = http::error::need_more; !parser_->is_done();) {
            if (failed == http::error::need_more || unread.empty()) {
                const bytes_view more = server.receive();
                if (more.empty()) {
                    return end_of_input();
                }
                input = bytes{unread}.append(more);
                unread = input;
                if (input.size() > 2 * piece_size) { // a line of the chunked coding without an end
                    return http::error::bad_chunk;
                }
            }
            http::buffer_body::value_type& body = parser_->get().body();
            body = {piece.data(), piece.size(), true};
            failed = {};
            unread.remove_prefix(parser_->put(boost::asio::buffer(unread), failed));
            if (failed && failed != http::error::need_more && failed != http::error::need_buffer) {
                return failed;
            }
            if (!take_body(bytes_view{piece}.substr(0, piece.size() - body.size))) {
                break;
            }
            if (parser_->is_done() && parser_->get().result_int() < http_ok) {
                expect_response(); // that was an interim response of a proxy
            }
        }
        return {};
    }

    boost::system::error_code end_of_input() {
        boost::system::error_code failed = http::error::end_of_stream;
        if (parser_->got_some()) {
            failed = {};
            parser_->put_eof(failed);
        }
        return failed;
    }

    bool take_body(bytes_view part) {
        constexpr std::size_t problem_size_max = std::size_t{64} << 10U;
        if (is_accepted()) {
            return part.empty() || sink_(part);
        }
        problem_ += part;
        return problem_.size() < problem_size_max;
    }

    [[nodiscard]] bool is_accepted() const {
        return parser_->is_header_done() && parser_->get().result_int() == http_ok;
    }

    [[nodiscard]] std::string field(const char* name) const {
        return std::string{parser_->get()[name]};
    }

    [[nodiscard]] download_outcome outcome(const remote::stream& server) const {
        download_outcome made;
        made.status = parser_->get().result_int();
        made.problem = detail_of(problem_);
        made.cluster = field("Conclave-Cluster");
        made.expects_confirmation = field("Conclave-Confirmation") == "expected";
        made.lacks_leader = field("Conclave-Has-Leader") == "false";
        if (made.status == http_unauthorized) {
            const auto file = admin::percent_decoded(field("Conclave-Token-File"), false);
            made.token_file = file ? *file : bytes{};
            made.answered_by = socket_owner(server.socket().get());
        }
        return made;
    }

    [[nodiscard]] download_failure failure(std::string_view step, std::string_view reason) const {
        return {fmt::format("the admin endpoint {} {}: {}", to_string(from_), step, reason)};
    }

    [[nodiscard]] download_failure failure_of(const boost::system::error_code& failed) const {
        std::string_view step = "gave no whole answer";
        if (failed == http::error::end_of_stream) {
            step = "closed without an answer. Either its server has stopped, or it does not speak "
                   "HTTP, so this may be the port for clients or for HTTPS";
        } else if (!parser_->is_header_done() && failed != http::error::partial_message) {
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
    std::optional<http::response_parser<http::buffer_body>> parser_;
    bytes problem_;
    bool is_reached_ = false; ///< with TLS, after its handshake
};

} // namespace

result<admin_address, std::string> parse_admin_address(const std::string& text) {
    std::string rest = text;
    admin_address found;
    found.is_secure = rest.starts_with("https://");
    if (const std::size_t scheme = rest.find("://");
        found.is_secure || rest.starts_with("http://")) {
        rest.erase(0, scheme + 3);
    }
    if (rest.ends_with('/')) {
        rest.pop_back();
    }
    const std::size_t colon = rest.rfind(':');
    if (colon != std::string::npos) {
        found.host = rest.substr(0, colon);
        found.port = rest.substr(colon + 1);
    }
    if (found.host.starts_with('[') && found.host.ends_with(']')) {
        found.host = found.host.substr(1, found.host.size() - 2);
    }
    if (!text::parse_port(found.port) || !text::parse_host(found.host)) {
        return unexpected{fmt::format(
            "invalid address \"{}\": expected HOST:PORT or https://HOST:PORT of an admin endpoint",
            text::printable(text)
        )};
    }
    return found;
}

std::string to_string(const admin_address& address) {
    const bool is_v6 = address.host.find(':') != std::string::npos;
    return fmt::format("{}{}{}:{}", is_v6 ? "[" : "", address.host, is_v6 ? "]" : "", address.port);
}

result<download_outcome, download_failure> download(
    const admin_address& from, const std::string& target, function_ref<bool(bytes_view)> sink
) {
    return admin_exchange{from, sink}.run("GET", target);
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
