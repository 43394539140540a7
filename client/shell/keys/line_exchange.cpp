#include "client/shell/keys/line_exchange.hpp"

#include "client/src/dialer.hpp"

#include <array>
#include <utility>

namespace conclave::shell::keys {

struct line_exchange::state {
    std::unique_ptr<client::stream> connection;
    std::string request;
    std::array<char, std::size_t{64} << 10U> piece{};
    std::string input;
    std::size_t searched = 0; ///< bytes of the input that contain no line end
    std::error_code ended;
    bool is_busy = true; ///< it connects or reads
};

line_exchange::line_exchange(event_loop& loop) : loop_(loop), state_(std::make_shared<state>()) {}

line_exchange::~line_exchange() {
    if (state_ && state_->connection) {
        state_->connection->close();
    }
}

result<line_exchange, std::error_code> line_exchange::begin(
    event_loop& loop,
    const client::server_address& server,
    const client::settings& security,
    std::string request,
    const wait_limit& limit
) {
    line_exchange made{loop};
    const std::shared_ptr<state> shared = made.state_;
    const auto attempt =
        std::make_shared<client::dialer>(loop.context().get_executor(), security, server);
    attempt->start(
        [shared](boost::system::error_code failed, std::unique_ptr<client::stream> opened) {
            shared->connection = std::move(opened);
            shared->ended = failed;
            shared->is_busy = false;
        }
    );
    if (const std::error_code stopped = made.await(limit)) {
        attempt->cancel();
        return unexpected{stopped};
    }
    if (shared->ended) {
        return unexpected{shared->ended};
    }
    shared->request = std::move(request);
    // A server may answer and close before it has read everything, so only reads report errors.
    shared->connection->async_write(
        boost::asio::buffer(shared->request), [shared](boost::system::error_code, std::size_t) {}
    );
    return made;
}

std::error_code line_exchange::await(const wait_limit& limit) {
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

void line_exchange::read_more() {
    if (std::exchange(state_->is_busy, true)) {
        return;
    }
    state_->connection->async_read_some(
        boost::asio::buffer(state_->piece),
        [shared = state_](boost::system::error_code failed, std::size_t size) {
            shared->input.append(shared->piece.data(), size);
            shared->ended = failed;
            shared->is_busy = false;
        }
    );
}

result<std::string, std::error_code> line_exchange::next_line(const wait_limit& limit) {
    constexpr std::size_t line_size_max = std::size_t{1} << 30U;
    std::string& input = state_->input;
    std::size_t end = input.find('\n', state_->searched);
    while (end == std::string::npos && !state_->ended) {
        state_->searched = input.size();
        if (input.size() > line_size_max) {
            return unexpected{std::make_error_code(std::errc::message_size)};
        }
        read_more();
        if (const std::error_code stopped = await(limit)) {
            return unexpected{stopped};
        }
        end = input.find('\n', state_->searched);
    }
    if (input.empty()) {
        return unexpected{state_->ended};
    }
    std::string line = input.substr(0, end);
    input.erase(0, line.size() + 1);
    state_->searched = 0;
    if (line.ends_with('\r')) {
        line.pop_back();
    }
    return line;
}

} // namespace conclave::shell::keys
