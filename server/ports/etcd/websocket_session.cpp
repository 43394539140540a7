#include "server/ports/etcd/websocket_session.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

namespace {

/// With so many bytes of unsent pongs, the socket is not read.
constexpr std::size_t pongs_size_max = std::size_t{64} << 10U;

/// With so much unsent output, the server should make no more answers.
constexpr std::size_t unsent_lines_size_max = std::size_t{1} << 20U;

} // namespace

// ---- input ----

void websocket_session::receive(bytes_view data, time_point now, session_requests& into) {
    now_ = now;
    const bool had_calls = exchange_->has_calls();
    has_received_ = true;
    read_frames(std::exchange(held_input_, {}), into);
    read_frames(data, into);
    if (!had_calls) {
        exchange_->deadline().on_request_end(now);
    }
}

void websocket_session::read_frames(bytes_view data, session_requests& into) {
    using event = websocket_reader::event;
    bytes payload;
    while (!data.empty() && !closing_) {
        switch (reader_.read(data, payload)) {
        case event::need_more:
            break;
        case event::message_end:
            payload += '\n';
            [[fallthrough]];
        case event::data:
            exchange_->receive(payload, into);
            break;
        case event::ping:
            append_websocket_head(pongs_, websocket_opcode::pong, payload.size());
            pongs_ += payload;
            break;
        case event::close:
            close(close_code::normal, into);
            break;
        case event::malformed:
            failure_ = "it sent a malformed WebSocket frame";
            close(close_code::protocol_error, into);
            break;
        }
    }
}

void websocket_session::deliver(kv::call_output what, session_requests& into) {
    if (exchange_of(what.to.stream) != stream_ || !exchange_->has_calls()) {
        return;
    }
    if (what.delay == kv::delay_news::none) {
        exchange_->deliver(std::move(what), into);
    } else {
        exchange_->deadline().on_delay(what.delay, now_);
    }
}

void websocket_session::on_time(time_point now, session_requests& into) {
    now_ = now;
    if (is_stopping_ && is_unused()) {
        close(close_code::going_away, into);
    } else if (is_stopping_) {
        exchange_->stop(into);
    }
    if (exchange_->deadline().end() <= now) {
        exchange_->on_time_over(into);
    }
}

void websocket_session::on_closed(session_requests& into) {
    close(close_code::going_away, into);
    is_over_ = true;
}

void websocket_session::close(close_code why, session_requests& into) {
    closing_ = closing_.value_or(why);
    exchange_->abandon(into);
}

// ---- output ----

void websocket_session::take_output(bytes& out, std::size_t size_max) {
    while (!is_over_ && out.size() < size_max && (frame_rest_size_ > 0 || begin_frame(out))) {
        const std::size_t room = size_max - std::min(out.size(), size_max);
        const bytes_view piece = exchange_->body().substr(0, std::min(frame_rest_size_, room));
        out += piece;
        frame_rest_size_ -= piece.size();
        const bool ends_line =
            is_frame_final_ && frame_rest_size_ == 0 && exchange_->body().size() > piece.size();
        exchange_->on_body_sent(piece.size() + (ends_line ? 1 : 0));
    }
}

/// Writes the control frames that are due, and the head of the frame for the next line. A line that
/// is still being converted takes several frames. The last line may lack its line end.
/// @return false if no line follows
bool websocket_session::begin_frame(bytes& out) {
    out += std::exchange(pongs_, {});
    const bytes_view lines = closing_ ? bytes_view{} : exchange_->body();
    if (!lines.empty()) {
        frame_rest_size_ = std::min(lines.find('\n'), lines.size());
        const auto what = is_frame_final_ ? websocket_opcode::text : websocket_opcode::continuation;
        is_frame_final_ = frame_rest_size_ < lines.size() || !exchange_->is_converting();
        append_websocket_head(out, what, frame_rest_size_, is_frame_final_);
        return true;
    }
    if (closing_ || exchange_->is_complete()) {
        const auto code = static_cast<unsigned>(closing_.value_or(close_code::normal));
        append_websocket_head(out, websocket_opcode::close, 2);
        out += {static_cast<char>(code >> 8U), static_cast<char>(code)};
        is_over_ = true;
    }
    return false;
}

void websocket_session::take_sent(std::vector<std::pair<std::uint32_t, std::size_t>>& into) {
    if (const std::size_t size = exchange_->take_sent(); size > 0) {
        into.emplace_back(stream_, size);
    }
}

// ---- what the connection asks ----

/// True until the first request is whole.
bool websocket_session::is_unused() const {
    return !exchange_->has_calls() && exchange_->response() == nullptr;
}

bool websocket_session::wants_input() const {
    return pongs_.size() < pongs_size_max && exchange_->wants_body();
}

bool websocket_session::awaits_rest_of_request() const {
    return !closing_ && (reader_.awaits_rest() || exchange_->awaits_rest_of_message() ||
                         (is_unused() && exchange_->held_size() > 0));
}

std::size_t websocket_session::input_size() const {
    return held_input_.size() + exchange_->held_size();
}

std::size_t websocket_session::answer_size() const {
    return pongs_.size() + exchange_->body_memory_size();
}

bool websocket_session::has_room_for_answers() const {
    return exchange_->unsent_size() < unsent_lines_size_max;
}

bool websocket_session::is_busy() const {
    return !is_unused() && !awaits_rest_of_request();
}

bool websocket_session::has_deadline() const {
    return !is_over_ && (is_stopping_ || (exchange_->has_calls() &&
                                          exchange_->deadline().end() != time_point::max()));
}

} // namespace conclave::etcd
