#include "server/ports/etcd/http1_session.hpp"

#include "server/ports/etcd/websocket_handshake.hpp"
#include "server/ports/etcd/websocket_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <limits>
#include <utility>

namespace conclave::etcd {

namespace {

/// With so much unsent output, no further request is read.
constexpr std::size_t output_size_max = std::size_t{1} << 20U;

constexpr std::uint32_t last_stream = std::numeric_limits<std::uint32_t>::max();

/// "Content-Type" for the "content-type" of HTTP/2: both mean the same, but not to every script.
response_head capitalized(response_head head) {
    for (auto& field : head.fields) {
        char before = '-';
        for (char& each : field.first) {
            each = before == '-' ? static_cast<char>(std::toupper(each)) : each;
            before = each;
        }
    }
    return head;
}

} // namespace

// ---- input ----

void http1_session::receive(bytes_view data, time_point now, session_requests& into) {
    now_ = now;
    if (!is_finished_) {
        http_.receive(data);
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
    http_.close_after_response();
    is_finished_ = is_finished_ || (exchange_ == nullptr && !http_.is_within_request());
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
    const bool is_answering = exchange_ != nullptr && !http_.is_within_request();
    return !is_finished_ && !lacks_input_ && !is_answering && unsent_size() < output_size_max;
}

/// @return false if the parser can do nothing with the input that there is.
bool http1_session::read_some(session_requests& into) {
    const auto read = http_.parse();
    if (!read) {
        refuse(read.error(), into);
        return false;
    }
    if (read->has_head) {
        stream_ += stream_ == 0 ? 1 : 2; // odd, as `begin_exchange` wants it
        if (!is_stopping_ && settings_.has_gateway && asks_for_websocket(http_.head())) {
            switch_to_websocket(into);
            return false;
        }
        begin_exchange_of(http_.head(), into);
    }
    read_body(read->body, into);
    lacks_input_ = !read->has_advanced;
    return read->has_advanced;
}

void http1_session::begin_exchange_of(const request_head& head, session_requests& into) {
    if (is_stopping_ || stream_ == last_stream) {
        http_.close_after_response();
    }
    exchange_ = begin_exchange(stream_, head, link_, settings_, into);
    if (http_.expects_continue()) {
        if (exchange_->response() == nullptr) {
            output_ += http1_protocol::continue_response;
        } else {
            http_.close_after_response(); // the client may send the body or not
        }
    }
}

void http1_session::switch_to_websocket(session_requests& into) {
    if (const auto refusal = objection_to_websocket(http_, link_, settings_)) {
        return refuse(*refusal, into);
    }
    const request_head request = request_in_websocket(http_.head(), link_, settings_);
    output_ += websocket_acceptance(request);
    successor_ = std::make_unique<websocket_session>(
        stream_, begin_exchange(stream_, request, link_, settings_, into), http_.take_input()
    );
    is_finished_ = true;
}

std::unique_ptr<session> http1_session::take_successor() {
    return unsent_size() == 0 ? std::move(successor_) : nullptr;
}

void http1_session::read_body(bytes_view piece, session_requests& into) {
    if (exchange_ == nullptr) {
        return; // the response did not need it
    }
    if (!piece.empty()) {
        exchange_->receive(piece, into);
    }
    if (!http_.is_within_request()) {
        exchange_->end_request(into);
        exchange_->deadline().on_request_end(now_);
    }
}

void http1_session::refuse(const http_refusal& why, session_requests& into) {
    http_.close_after_response();
    if (exchange_ != nullptr) {
        exchange_->abandon(into);
    }
    if (!http_.is_head_written()) {
        const bytes text =
            fmt::format("{} {}: {}", why.status, reason_phrase(why.status), why.reason);
        const name_values fields{{"Content-Type", "text/plain; charset=utf-8"}};
        http_.write_head(output_, {why.status, fields, text.size()});
        http_.write_body(output_, text);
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
    const response_head* const response = exchange_->response();
    if (response == nullptr) {
        return;
    }
    if (!http_.is_head_written()) {
        http_.write_head(to, capitalized(*response));
    }
    do {
        write_body(to, size_max);
    } while (to.size() < size_max && !exchange_->body().empty());
    if (const std::size_t size = exchange_->take_sent(); size > 0) {
        sent_.emplace_back(stream_, size);
    }
    if (exchange_->is_complete() && exchange_->body().empty()) {
        to += http_.end_of_body();
        end_exchange();
    }
}

void http1_session::write_body(bytes& to, std::size_t size_max) {
    const std::size_t room = size_max - std::min(to.size(), size_max);
    const bytes_view piece = exchange_->body().substr(0, http_.has_body() ? room : bytes::npos);
    http_.write_body(to, piece);
    exchange_->on_body_sent(piece.size());
}

void http1_session::end_exchange() {
    exchange_.reset();
    if (!http_.keeps_alive()) {
        is_finished_ = true;
        static_cast<void>(http_.take_input());
    }
}

// ---- what the connection asks ----

bool http1_session::wants_input() const {
    const bool has_room =
        http_.input_size() < http1_protocol::input_size_max && unsent_size() < output_size_max;
    return has_room && successor_ == nullptr && (exchange_ == nullptr || exchange_->wants_body());
}

bool http1_session::awaits_rest_of_request() const {
    const bool is_served =
        exchange_ != nullptr && exchange_->has_calls() && !exchange_->awaits_rest_of_message();
    return !is_finished_ && http_.is_within_request() && !is_served;
}

std::size_t http1_session::input_size() const {
    return http_.memory_size() + (exchange_ == nullptr ? 0 : exchange_->held_size());
}

std::size_t http1_session::answer_size() const {
    return output_.size() + (exchange_ == nullptr ? 0 : exchange_->body_memory_size());
}

bool http1_session::has_room_for_answers() const {
    return unsent_size() < output_size_max;
}

bool http1_session::can_resume() const {
    return exchange_ == nullptr && http_.input_size() != 0 && can_read_on();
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
