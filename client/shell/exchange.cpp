#include "client/shell/exchange.hpp"

#include "client/src/dialer.hpp"

#include <conclave/server_list.hpp>

#include <boost/asio/ssl/error.hpp>

#include <array>
#include <optional>
#include <utility>

namespace conclave::shell {

std::string host_and_port(const client::server_address& server) {
    return to_string(endpoint{server.host, server.port});
}

struct exchange::state : std::enable_shared_from_this<state> {
    void on_connected(boost::system::error_code failed, std::unique_ptr<client::stream> opened) {
        connection = std::move(opened);
        if (connection) {
            // A server may answer and close before it has read everything, or refuse a certificate
            // after the handshake. So only reads report errors.
            connection->async_write(
                boost::asio::buffer(request),
                [self = shared_from_this()](boost::system::error_code, std::size_t) {}
            );
        }
        on_progress(failed);
    }

    void read_more() {
        if (std::exchange(is_busy, true)) {
            return;
        }
        connection->async_read_some(
            boost::asio::buffer(piece),
            [self = shared_from_this()](boost::system::error_code failed, std::size_t size) {
                self->on_input({self->piece.data(), size}, failed);
            }
        );
    }

    void on_input(bytes_view data, boost::system::error_code failed) {
        if (failed == boost::asio::ssl::error::stream_truncated) {
            failed = boost::asio::error::eof;
        }
        if (!http) {
            input += data;
        } else if (!failed || failed == boost::asio::error::eof) {
            if (http->read(data, input)) {
                failed = make_error_code(
                    http->status() == 0 ? boost::system::errc::bad_message
                                        : boost::system::errc::connection_reset
                );
            } else if (http->is_done()) {
                failed = boost::asio::error::eof;
            }
        }
        on_progress(failed);
    }

    void on_progress(boost::system::error_code failed) {
        constexpr std::size_t answer_size_max = std::size_t{64} << 20U;
        ended = failed;
        is_busy = false;
        if (how == reading::whole && !ended && input.size() >= answer_size_max) {
            ended = boost::asio::error::message_size;
        } else if (how == reading::whole && !ended) {
            read_more();
        }
    }

    reading how{};
    bool is_encrypted = false;
    std::shared_ptr<client::dialer> attempt;
    std::unique_ptr<client::stream> connection;
    std::string request;
    std::optional<response_reader> http;
    std::array<char, std::size_t{64} << 10U> piece{};
    std::string input;
    std::size_t searched = 0; ///< bytes of the input that contain no line end
    boost::system::error_code ended;
    bool is_busy = true; ///< it connects or reads
};

exchange::exchange(
    event_loop& loop,
    const client::server_address& server,
    const client::settings& security,
    std::string request,
    reading how
)
    : loop_(loop), state_(std::make_shared<state>()) {
    state_->how = how;
    state_->is_encrypted = security.tls != nullptr;
    state_->request = std::move(request);
    state_->attempt = std::make_shared<client::dialer>(
        loop.context().get_executor(),
        security,
        server,
        std::make_shared<client::address_book>(how == reading::by_line)
    );
    state_->attempt->start(std::bind_front(&state::on_connected, state_));
}

exchange::exchange(
    event_loop& loop,
    const client::server_address& server,
    const client::settings& security,
    const http_call& request,
    reading how
)
    : exchange(loop, server, security, serialize(request, {server.host, server.port}), how) {
    state_->http.emplace();
}

const response_reader& exchange::response() const {
    return state_->http.value();
}

int exchange::descriptor() const {
    return state_->connection->descriptor();
}

exchange::~exchange() {
    if (state_) {
        state_->attempt->cancel();
    }
    if (state_ && state_->connection) {
        state_->connection->close();
    }
}

std::error_code exchange::await(const wait_limit& limit) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(limit.deadline - clock::now());
    const wait_end end = loop_.run_for(left, [&] {
        return !state_->is_busy || (limit.is_stopped && limit.is_stopped());
    });
    if (!state_->is_busy) {
        return {};
    }
    return std::make_error_code(
        end == wait_end::timed_out ? std::errc::timed_out : std::errc::interrupted
    );
}

whole_answer exchange::take_answer(const wait_limit& limit) {
    whole_answer said;
    said.failed = await(limit);
    if (!said.failed) {
        const bool is_closed = state_->connection && state_->ended == boost::asio::error::eof;
        said.failed = is_closed ? std::error_code{} : std::error_code{state_->ended};
        said.text = std::move(state_->input);
    }
    for (const client::tcp::endpoint& each : state_->attempt->addresses()) {
        said.addresses.push_back(host_and_port({each.address().to_string(), each.port()}));
    }
    said.is_this_machine = state_->attempt->is_this_machine();
    said.is_connected = state_->attempt->has_connected();
    said.is_encrypted = state_->is_encrypted;
    return said;
}

std::error_code exchange::await_connection(const wait_limit& limit) {
    const std::error_code stopped = await(limit);
    return stopped ? stopped : std::error_code{state_->ended};
}

result<std::string, std::error_code> exchange::next_line(const wait_limit& limit) {
    constexpr std::size_t line_size_max = std::size_t{1} << 30U;
    std::string& input = state_->input;
    std::size_t end = input.find('\n', state_->searched);
    while (end == std::string::npos && !state_->ended) {
        state_->searched = input.size();
        if (input.size() > line_size_max) {
            return unexpected{std::make_error_code(std::errc::message_size)};
        }
        state_->read_more();
        if (const std::error_code stopped = await(limit)) {
            return unexpected{stopped};
        }
        end = input.find('\n', state_->searched);
    }
    if (input.empty()) {
        return unexpected{std::error_code{state_->ended}};
    }
    std::string line = input.substr(0, end);
    input.erase(0, line.size() + 1);
    state_->searched = 0;
    if (line.ends_with('\r')) {
        line.pop_back();
    }
    return line;
}

} // namespace conclave::shell
