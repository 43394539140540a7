#include "common/network/http_client.hpp"

#include <conclave/text.hpp>

#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <limits>

namespace conclave {

namespace http = boost::beast::http;

namespace {

constexpr std::uint32_t head_size_max = 100U << 10U; // a proxy may add long fields

} // namespace

bytes serialize(const http_call& call, const endpoint& to) {
    constexpr unsigned version_1_1 = 11;
    http::request<http::string_body> request{
        http::verb::get, call.target, version_1_1, bytes{call.body}};
    request.method_string(call.method);
    request.set(http::field::host, to_string(to));
    for (const auto& [name, value] : call.fields) {
        if (!value.empty()) {
            request.set(name, text::without_controls(value));
        }
    }
    request.prepare_payload();
    const http::fields::writer head{request, version_1_1, request.method()};
    return boost::beast::buffers_to_string(head.get()) + request.body();
}

/// Its body has only what was not taken yet.
class response_reader::parser : public http::response_parser<http::string_body> {
public:
    parser() {
        header_limit(head_size_max);
        body_limit(std::numeric_limits<std::uint64_t>::max());
    }

private:
    // The body must not be reserved as a whole: it may be a backup.
    void on_body_init_impl(
        const boost::optional<std::uint64_t>& /*length*/, boost::system::error_code& /*failed*/
    ) override {}
};

response_reader::response_reader() : parser_(std::make_unique<parser>()) {}

response_reader::~response_reader() = default;

std::error_code response_reader::read(bytes_view input, bytes& body) {
    constexpr unsigned first_final_status = 200;
    boost::system::error_code failed;
    if (input.empty()) {
        has_begun() ? parser_->put_eof(failed) : void(failed = http::error::end_of_stream);
        return failed;
    }
    unread_ += input;
    bytes_view rest = unread_;
    while (!failed && !rest.empty() && !is_done()) {
        try {
            rest.remove_prefix(parser_->put(boost::asio::buffer(rest), failed));
        } catch (const std::length_error&) { // a field of 64 KiB
            failed = http::error::header_limit;
        }
        body += parser_->get().body();
        parser_->get().body().clear();
        if (is_done() && status() < first_final_status) {
            parser_ = std::make_unique<parser>();
        }
    }
    unread_.erase(0, unread_.size() - rest.size());
    if (failed == http::error::need_more) { // within the head, or within the line of a chunk
        failed = unread_.size() > head_size_max ? http::error::buffer_overflow
                                                : boost::system::error_code{};
    }
    return failed;
}

bool response_reader::has_begun() const {
    return parser_->got_some();
}

bool response_reader::is_done() const {
    return parser_->is_done();
}

unsigned response_reader::status() const {
    return parser_->is_header_done() ? parser_->get().result_int() : 0;
}

std::string response_reader::field(std::string_view name) const {
    return std::string{parser_->get()[name]};
}

} // namespace conclave
