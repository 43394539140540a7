#include "server/ports/http/http1_protocol.hpp"

#include <conclave/text.hpp>

#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/fields.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace conclave {

namespace {

namespace http = boost::beast::http;
using boost::beast::string_view;
using boost::system::error_code;

constexpr unsigned version_1_1 = 11;

/// Removes scheme and host from a whole URL, which proxies send (RFC 9112, 3.2.2).
bytes path_and_query_of(bytes_view target) {
    const std::size_t scheme_size = target.starts_with('/') ? bytes_view::npos : target.find("://");
    if (scheme_size == bytes_view::npos) {
        return bytes{target};
    }
    target.remove_prefix(std::min(target.find_first_of("/?", scheme_size + 3), target.size()));
    return (target.starts_with('/') ? "" : "/") + bytes{target};
}

unexpected<http_refusal> refuse_size(std::size_t size_max) {
    return unexpected{http_refusal{
        431,
        fmt::format(
            "request line and header fields are too large; the maximum is {} bytes in total",
            size_max
        )}};
}

} // namespace

/// Gathers one request as Beast reads it.
class http1_protocol::parser final : public http::basic_parser<true> {
public:
    request_head head;
    bytes body; ///< since it was last taken
    unsigned version = 0;
    std::size_t head_size = 0;
    std::size_t host_count = 0;
    bool has_unknown_coding = false;
    bool may_be_in_last_chunk = false;

private:
    void on_request_impl(
        http::verb /*known*/,
        string_view method,
        string_view target,
        int requested,
        error_code& /*failed*/
    ) override {
        version = static_cast<unsigned>(requested);
        head.method = method;
        head.target = path_and_query_of(target);
    }

    void on_response_impl(
        int /*code*/, string_view /*reason*/, int /*version*/, error_code& /*failed*/
    ) override {}

    void on_field_impl(
        http::field known, string_view name, string_view value, error_code& /*failed*/
    ) override {
        if (is_header_done()) {
            head_size += name.size() + value.size();
            return; // a trailer is no header field (RFC 9110, 6.5.1)
        }
        host_count += known == http::field::host ? 1 : 0;
        has_unknown_coding = has_unknown_coding || (known == http::field::transfer_encoding &&
                                                    text::lower_case(value) != "chunked");
        head.fields.emplace_back(text::lower_case(name), value);
    }

    void on_header_impl(error_code& /*failed*/) override {}

    void on_body_init_impl(
        const boost::optional<std::uint64_t>& /*length*/, error_code& /*failed*/
    ) override {}

    std::size_t on_body_impl(string_view piece, error_code& /*failed*/) override {
        body.append(piece.data(), piece.size());
        return piece.size();
    }

    void on_chunk_header_impl(
        std::uint64_t /*size*/, string_view /*extensions*/, error_code& /*failed*/
    ) override {}

    std::size_t
    on_chunk_body_impl(std::uint64_t /*rest*/, string_view piece, error_code& failed) override {
        return on_body_impl(piece, failed);
    }

    void on_finish_impl(error_code& /*failed*/) override {}
};

http1_protocol::http1_protocol(std::size_t head_size_max) : head_size_max_(head_size_max) {}

http1_protocol::~http1_protocol() = default;

result<http1_protocol::part, http_refusal> http1_protocol::parse() {
    constexpr std::size_t kept_capacity_max = std::size_t{2} << 10U;
    if (!is_within_request()) {
        // Some clients send an empty line after a body (RFC 9112, 2.2).
        input_.erase(0, input_.find_first_not_of("\r\n"));
        parser_ = input_.empty() ? nullptr : std::make_unique<parser>();
        keeps_alive_ = is_chunked_ = is_head_written_ = false;
        has_body_ = true;
    }
    if (input_.empty()) {
        return part{};
    }
    const bool had_head = parser_->is_header_done();
    const auto size = feed_parser();
    if (!size) {
        keeps_alive_ = false;
        return unexpected{size.error()};
    }
    input_.erase(0, *size);
    if (input_.empty() && input_.capacity() > kept_capacity_max) {
        input_.shrink_to_fit();
    }
    const bool has_head = !had_head && parser_->is_header_done();
    if (has_head) {
        keeps_alive_ = parser_->keep_alive();
        has_body_ = head().method != "HEAD";
    }
    return part{*size != 0, has_head, std::exchange(parser_->body, {})};
}

/// @return the number of bytes that it has taken
result<std::size_t, http_refusal> http1_protocol::feed_parser() {
    // Beast 1.81 fails an assertion if it sees the last chunk again with fewer bytes than that.
    constexpr bytes_view shortest_end = "0\r\n\r\n";
    if (parser_->may_be_in_last_chunk && input_.size() < shortest_end.size()) {
        return std::size_t{0};
    }
    const bool had_head = parser_->is_header_done();
    parser_->eager(had_head); // the head is a part of its own
    parser_->header_limit(static_cast<std::uint32_t>(head_size_max_));
    parser_->body_limit(boost::none); // the receiver of the body bounds it
    error_code failed;
    const std::size_t size = parser_->put(boost::asio::buffer(input_), failed);
    // Beast's limit does not count the fields of earlier calls.
    parser_->head_size += had_head ? 0 : size;
    if (failed == http::error::header_limit || parser_->head_size > head_size_max_) {
        return refuse_size(head_size_max_);
    }
    if (failed && failed != http::error::need_more) {
        return unexpected{http_refusal{400, "malformed HTTP request: " + failed.message()}};
    }
    // The parser takes the line of a chunk, or all trailers, only whole.
    if (size == 0 && input_.size() >= input_size_max) {
        return refuse_size(input_size_max);
    }
    if (!parser_->is_header_done()) {
        return size;
    }
    parser_->may_be_in_last_chunk = failed && bytes_view{input_}.substr(size).starts_with('0');
    if (parser_->host_count != 1 && is_version_1_1()) {
        return unexpected{http_refusal{400, "the request must have exactly one Host header"}};
    }
    if (parser_->has_unknown_coding) {
        return unexpected{
            http_refusal{501, "unsupported Transfer-Encoding; only chunked is supported"}};
    }
    return size;
}

const request_head& http1_protocol::head() const {
    return parser_->head;
}

bool http1_protocol::is_version_1_1() const {
    return parser_ != nullptr && parser_->version >= version_1_1;
}

std::optional<std::uint64_t> http1_protocol::content_length() const {
    const boost::optional<std::uint64_t> length = parser_->content_length();
    return length ? std::optional{*length} : std::nullopt;
}

bool http1_protocol::expects_continue() const {
    return is_version_1_1() && is_within_request() &&
           text::lower_case(head().field("expect")) == "100-continue";
}

bool http1_protocol::is_within_request() const {
    return parser_ != nullptr && !parser_->is_done();
}

std::size_t http1_protocol::memory_size() const {
    return input_.capacity() +
           (parser_ ? parser_->head_size + head().fields.size() * request_head::field_size : 0);
}

void http1_protocol::write_head(bytes& to, const response_head& head) {
    constexpr unsigned no_content = 204;
    is_head_written_ = true;
    is_chunked_ = !head.length && is_version_1_1() && has_body_;
    keeps_alive_ = keeps_alive_ && (head.length || is_version_1_1());
    http::fields fields;
    for (const auto& [name, value] : head.fields) {
        fields.insert(name, value);
    }
    if (head.length && head.status != no_content) {
        fields.insert(http::field::content_length, std::to_string(*head.length));
    } else if (is_chunked_) {
        fields.insert(http::field::transfer_encoding, "chunked");
    }
    if (!keeps_alive_ || !is_version_1_1()) { // HTTP/1.0 closes unless both sides say otherwise
        fields.insert(http::field::connection, keeps_alive_ ? "keep-alive" : "close");
    }
    to +=
        boost::beast::buffers_to_string(http::fields::writer{fields, version_1_1, head.status}.get()
        );
}

void http1_protocol::write_body(bytes& to, bytes_view piece) const {
    if (is_chunked_ && !piece.empty()) {
        append_chunk(to, piece);
    } else if (has_body_) {
        to += piece;
    }
}

void append_chunk(bytes& to, bytes_view content) {
    fmt::format_to(std::back_inserter(to), "{:x}\r\n{}\r\n", content.size(), content);
}

} // namespace conclave
