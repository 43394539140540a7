#include "server/ports/etcd/http1_session.hpp"

#include "server/ports/etcd/websocket_handshake.hpp"
#include "server/ports/etcd/websocket_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace conclave::etcd {

namespace {

/// Requests that a client has sent ahead may take so much.
constexpr std::size_t input_size_max = std::size_t{64} << 10U;

/// An input buffer that has grown beyond this is released once it is empty.
constexpr std::size_t kept_input_capacity_max = std::size_t{2} << 10U;

/// With so much unsent output, no further request is read.
constexpr std::size_t output_size_max = std::size_t{1} << 20U;

constexpr std::uint32_t last_stream = std::numeric_limits<std::uint32_t>::max();

/// "Content-Type" for "content-type": both mean the same, but not to every script.
void append_field_name(bytes& to, bytes_view name) {
    char before = '-';
    for (const char each : name) {
        const bool is_lower = each >= 'a' && each <= 'z';
        to += before == '-' && is_lower ? static_cast<char>(each - 'a' + 'A') : each;
        before = each;
    }
}

} // namespace

// ---- input ----

void http1_session::receive(bytes_view data, time_point now, session_requests& into) {
    now_ = now;
    if (!is_finished_) {
        input_ += data;
        lacks_input_ = false;
    }
    advance(into);
}

void http1_session::deliver(kv::call_output what, session_requests& into) {
    if (exchange_ != nullptr && exchange_of(what.to.stream) == stream_) {
        if (what.delay != kv::delay_news::none) {
            exchange_->deadline().on_delay(what.delay, now_);
        } else {
            exchange_->deliver(std::move(what), into);
        }
    }
    advance(into);
}

/// The next request is read by `on_time`, as after a large answer.
void http1_session::deliver_metrics(std::uint32_t stream, std::shared_ptr<const bytes> page) {
    if (exchange_ != nullptr && stream == stream_) {
        exchange_->deliver_metrics(*page);
    }
}

void http1_session::on_time(time_point now, session_requests& into) {
    now_ = now;
    if (exchange_ != nullptr && is_stopping_) {
        exchange_->stop(into);
    }
    if (exchange_ != nullptr && exchange_->deadline().end() <= now) {
        exchange_->on_time_over(into);
    }
    advance(into);
}

void http1_session::on_closed(session_requests& into) {
    if (exchange_ != nullptr) {
        exchange_->abandon(into);
    }
    exchange_.reset();
    successor_.reset();
    is_finished_ = true;
}

void http1_session::stop() {
    is_stopping_ = true;
    successor_.reset(); // it has begun no call
    keeps_alive_ = false;
    const bool is_between_requests =
        exchange_ == nullptr && (parser_ == nullptr || parser_->is_done());
    is_finished_ = is_finished_ || is_between_requests;
}

/// Does all that can be done without further input or answers.
void http1_session::advance(session_requests& into) {
    do {
        if (exchange_ != nullptr && exchange_->is_complete()) {
            write_response(output_, std::numeric_limits<std::size_t>::max());
        }
    } while (can_read_on() && read_some(into));
}

bool http1_session::can_read_on() const {
    const bool is_answering = exchange_ != nullptr && parser_->is_done();
    return !is_finished_ && !lacks_input_ && !is_answering && unsent_size() < output_size_max;
}

/// @return false if the parser can do nothing with the input that there is.
bool http1_session::read_some(session_requests& into) {
    if (parser_ == nullptr || parser_->is_done()) {
        // Some clients send an empty line after a body (RFC 9112, 2.2).
        input_.erase(0, input_.find_first_not_of("\r\n"));
        parser_ = input_.empty() ? nullptr : std::make_unique<http1_parser>();
        head_size_ = 0;
        is_head_written_ = false;
    }
    if (input_.empty()) {
        lacks_input_ = true;
        return false;
    }
    const bool had_head = parser_->has_head();
    bytes_view rest = input_;
    if (const auto refusal = parser_->parse(rest)) {
        refuse(*refusal, into);
        return false;
    }
    if (!had_head && parser_->has_head()) {
        stream_ += stream_ == 0 ? 1 : 2; // odd, as `begin_exchange` wants it
        if (!is_stopping_ && settings_.has_gateway && asks_for_websocket(parser_->head())) {
            switch_to_websocket(rest, into);
            return false;
        }
        begin_exchange_of(parser_->head(), into);
    }
    read_body(into);
    const std::size_t size = input_.size() - rest.size();
    head_size_ += had_head ? 0 : size;
    input_.erase(0, size);
    if (input_.empty() && input_.capacity() > kept_input_capacity_max) {
        input_.shrink_to_fit();
    }
    lacks_input_ = size == 0;
    // The parser takes the line of a chunk, or all trailers, only whole, and no more input is read.
    if (lacks_input_ && input_.size() >= input_size_max) {
        refuse({431, "431 Request Header Fields Too Large"}, into);
    }
    return size > 0;
}

void http1_session::begin_exchange_of(const web_request& head, session_requests& into) {
    keeps_alive_ = parser_->keeps_alive() && !is_stopping_ && stream_ != last_stream;
    has_body_ = head.method != "HEAD";
    exchange_ = begin_exchange(stream_, head, link_, settings_, into);
    if (parser_->expects_continue()) {
        if (exchange_->response() == nullptr) {
            output_ += "HTTP/1.1 100 Continue\r\n\r\n";
        } else {
            keeps_alive_ = false; // the client may send the body or not
        }
    }
}

/// `rest`: the input after the request.
void http1_session::switch_to_websocket(bytes_view rest, session_requests& into) {
    if (const auto refusal = objection_to_websocket(*parser_, link_, settings_)) {
        return refuse(*refusal, into);
    }
    const web_request request = request_in_websocket(parser_->head(), link_, settings_);
    output_ += websocket_acceptance(request);
    successor_ = std::make_unique<websocket_session>(
        stream_, begin_exchange(stream_, request, link_, settings_, into), bytes{rest}
    );
    is_finished_ = true;
}

std::unique_ptr<session> http1_session::take_successor() {
    return unsent_size() == 0 ? std::move(successor_) : nullptr;
}

void http1_session::read_body(session_requests& into) {
    if (exchange_ == nullptr) {
        return; // the response did not need it
    }
    for (const bytes_view piece : parser_->body()) {
        exchange_->receive(piece, into);
    }
    if (!parser_->is_done()) {
        return;
    }
    exchange_->end_request(into);
    exchange_->deadline().on_request_end(now_);
}

void http1_session::refuse(const http1_refusal& why, session_requests& into) {
    keeps_alive_ = false;
    if (exchange_ != nullptr) {
        exchange_->abandon(into);
    }
    if (!is_head_written_) {
        fmt::format_to(
            std::back_inserter(output_),
            "HTTP/1.1 {} {}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: {}\r\n"
            "Connection: close\r\n\r\n{}",
            why.status,
            reason_phrase(why.status),
            why.text.size(),
            why.text
        );
    }
    end_exchange();
}

// ---- output ----

void http1_session::take_output(bytes& out, std::size_t size_max) {
    const std::size_t room = size_max - std::min(out.size(), size_max);
    const bytes_view piece = bytes_view{output_}.substr(taken_size_, room);
    out += piece;
    taken_size_ += piece.size();
    if (taken_size_ < output_.size()) {
        return;
    }
    taken_size_ = 0;
    bytes{}.swap(output_);
    if (exchange_ != nullptr && out.size() < size_max) {
        write_response(out, size_max);
    }
}

void http1_session::take_sent(std::vector<std::pair<std::uint32_t, std::size_t>>& into) {
    into.insert(into.end(), sent_.begin(), sent_.end());
    sent_.clear();
}

/// Writes what there is of the current response, until `to` has about `size_max` bytes.
void http1_session::write_response(bytes& to, std::size_t size_max) {
    const web_response* const response = exchange_->response();
    if (response == nullptr) {
        return;
    }
    if (!std::exchange(is_head_written_, true)) {
        write_head(to, *response);
    }
    do {
        write_body(to, size_max);
    } while (to.size() < size_max && !exchange_->body().empty());
    if (const std::size_t size = exchange_->take_sent(); size > 0) {
        sent_.emplace_back(stream_, size);
    }
    if (exchange_->is_complete() && exchange_->body().empty()) {
        to += is_chunked_ ? "0\r\n\r\n" : "";
        end_exchange();
    }
}

void http1_session::write_head(bytes& to, const web_response& response) {
    const bool has_chunks = parser_->understands_chunks();
    is_chunked_ = !response.length && has_chunks && has_body_;
    keeps_alive_ = keeps_alive_ && (response.length || has_chunks);
    const auto out = std::back_inserter(to);
    fmt::format_to(out, "HTTP/1.1 {} {}\r\n", response.status, reason_phrase(response.status));
    for (const auto& [name, value] : response.fields) {
        append_field_name(to, name);
        fmt::format_to(out, ": {}\r\n", value);
    }
    if (response.length) {
        fmt::format_to(out, "Content-Length: {}\r\n", *response.length);
    } else if (is_chunked_) {
        to += "Transfer-Encoding: chunked\r\n";
    }
    if (!keeps_alive_) {
        to += "Connection: close\r\n";
    } else if (!has_chunks) {
        to += "Connection: keep-alive\r\n"; // HTTP/1.0 closes unless both sides say this
    }
    to += "\r\n";
}

void http1_session::write_body(bytes& to, std::size_t size_max) {
    const std::size_t room = size_max - std::min(to.size(), size_max);
    const bytes_view piece = has_body_ ? exchange_->body().substr(0, room) : bytes_view{};
    if (piece.empty()) {
        exchange_->on_body_sent(has_body_ ? 0 : exchange_->body().size());
        return;
    }
    if (is_chunked_) {
        fmt::format_to(std::back_inserter(to), "{:x}\r\n", piece.size());
    }
    to += piece;
    to += is_chunked_ ? "\r\n" : "";
    exchange_->on_body_sent(piece.size());
}

void http1_session::end_exchange() {
    exchange_.reset();
    if (!keeps_alive_) {
        is_finished_ = true;
        input_.clear();
    }
}

// ---- what the connection asks ----

bool http1_session::wants_input() const {
    const bool has_room = input_.size() < input_size_max && unsent_size() < output_size_max;
    return has_room && successor_ == nullptr && (exchange_ == nullptr || exchange_->wants_body());
}

bool http1_session::awaits_rest_of_request() const {
    const bool is_served =
        exchange_ != nullptr && exchange_->has_calls() && !exchange_->awaits_rest_of_message();
    return !is_finished_ && parser_ != nullptr && !parser_->is_done() && !is_served;
}

std::size_t http1_session::input_size() const {
    const std::size_t field_count = parser_ == nullptr ? 0 : parser_->head().fields.size();
    return input_.capacity() + head_size_ + field_count * web_request::field_size +
           (exchange_ == nullptr ? 0 : exchange_->held_size());
}

std::size_t http1_session::answer_size() const {
    return output_.size() + (exchange_ == nullptr ? 0 : exchange_->body_memory_size());
}

bool http1_session::has_room_for_answers() const {
    return unsent_size() < output_size_max;
}

bool http1_session::can_resume() const {
    return exchange_ == nullptr && !input_.empty() && can_read_on();
}

bool http1_session::is_busy() const {
    return (exchange_ != nullptr && !awaits_rest_of_request()) || unsent_size() > 0;
}

bool http1_session::has_deadline() const {
    // A call that is under way ends by itself, so a client that has closed its side may wait.
    const bool ends_by_itself =
        exchange_ != nullptr &&
        (exchange_->deadline().end() != time_point::max() || exchange_->deadline().is_under_way());
    return ends_by_itself || (is_stopping_ && !is_over()) ||
           (exchange_ == nullptr && !is_finished_ && !lacks_input_);
}

bool http1_session::is_over() const {
    return is_finished_ && exchange_ == nullptr && successor_ == nullptr && unsent_size() == 0;
}

} // namespace conclave::etcd
