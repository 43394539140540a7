#include "server/ports/etcd/http1_parser.hpp"

#include <conclave/text.hpp>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>

namespace conclave::etcd {

namespace {

namespace http = boost::beast::http;
using boost::beast::string_view;
using boost::system::error_code;

constexpr int version_1_1 = 11;

bytes_view view_of(string_view text) {
    return {text.data(), text.size()};
}

/// Removes scheme and host from a whole URL, which proxies send (RFC 9112, 3.2.2).
bytes path_and_query_of(bytes_view target) {
    const std::size_t scheme_size = target.starts_with('/') ? bytes_view::npos : target.find("://");
    if (scheme_size == bytes_view::npos) {
        return bytes{target};
    }
    target.remove_prefix(std::min(target.find_first_of("/?", scheme_size + 3), target.size()));
    return (target.starts_with('/') ? "" : "/") + bytes{target};
}

} // namespace

/// Gathers what Beast reads.
class http1_parser::content final : public http::basic_parser<true> {
public:
    web_request head;
    std::vector<bytes_view> body;
    int version = 0;
    std::size_t host_count = 0;
    std::size_t consumed_size = 0;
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
        version = requested;
        head.method = view_of(method);
        head.target = path_and_query_of(view_of(target));
    }

    void on_response_impl(
        int /*code*/, string_view /*reason*/, int /*version*/, error_code& /*failed*/
    ) override {}

    void on_field_impl(
        http::field known, string_view name, string_view value, error_code& /*failed*/
    ) override {
        if (is_header_done()) {
            return; // a trailer is no header field (RFC 9110, 6.5.1)
        }
        host_count += known == http::field::host ? 1 : 0;
        has_unknown_coding = has_unknown_coding || (known == http::field::transfer_encoding &&
                                                    text::lower_case(view_of(value)) != "chunked");
        head.fields.emplace_back(text::lower_case(view_of(name)), view_of(value));
    }

    void on_header_impl(error_code& /*failed*/) override {}

    void on_body_init_impl(
        const boost::optional<std::uint64_t>& /*length*/, error_code& /*failed*/
    ) override {}

    std::size_t on_body_impl(string_view piece, error_code& /*failed*/) override {
        body.push_back(view_of(piece));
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

http1_parser::http1_parser() : content_(std::make_unique<content>()) {
    content_->eager(true);
    content_->header_limit(http1_head_size_max);
    content_->body_limit(boost::none); // the exchange bounds what it keeps
}

http1_parser::~http1_parser() = default;

std::optional<http1_refusal> http1_parser::parse(bytes_view& data) {
    const bool had_head = has_head();
    content_->body.clear();
    // Beast 1.81 fails an assertion if it sees the last chunk again with fewer bytes than that.
    constexpr bytes_view shortest_end = "0\r\n\r\n";
    if (content_->may_be_in_last_chunk && data.size() < shortest_end.size()) {
        return std::nullopt;
    }
    error_code failed;
    const std::size_t size = content_->put(boost::asio::buffer(data.data(), data.size()), failed);
    content_->consumed_size += size; // Beast's limit does not count the fields of earlier calls
    if (failed == http::error::header_limit ||
        (!has_head() && content_->consumed_size > http1_head_size_max)) {
        return http1_refusal{431, "431 Request Header Fields Too Large"};
    }
    if (failed && failed != http::error::need_more) {
        return http1_refusal{400, "400 Bad Request"};
    }
    data.remove_prefix(size);
    content_->may_be_in_last_chunk = failed && has_head() && data.starts_with('0');
    if (had_head || !has_head()) {
        return std::nullopt;
    }
    if (content_->host_count != 1 && understands_chunks()) {
        return http1_refusal{400, "400 Bad Request: missing required Host header"};
    }
    if (content_->has_unknown_coding) {
        return http1_refusal{501, "501 Not Implemented: unsupported transfer encoding"};
    }
    return std::nullopt;
}

bool http1_parser::has_head() const {
    return content_->is_header_done();
}

const web_request& http1_parser::head() const {
    return content_->head;
}

bool http1_parser::keeps_alive() const {
    return content_->keep_alive();
}

bool http1_parser::understands_chunks() const {
    return content_->version >= version_1_1;
}

bool http1_parser::expects_continue() const {
    return understands_chunks() && !is_done() &&
           text::lower_case(head().field("expect")) == "100-continue";
}

const std::vector<bytes_view>& http1_parser::body() const {
    return content_->body;
}

bool http1_parser::is_done() const {
    return content_->is_done();
}

} // namespace conclave::etcd
