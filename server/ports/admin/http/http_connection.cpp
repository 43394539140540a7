#include "server/ports/admin/http/http_connection.hpp"

#include "server/core/replica/containment.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>

namespace conclave::admin {

namespace {

/// After a refusal the peer may still be sending: so much of it is read, so that it sees the answer
/// and not a reset.
constexpr std::size_t drained_size_max = std::size_t{1} << 20U;
constexpr std::chrono::seconds drain_time{2};

/// An idle connection holds only the smaller buffer.
constexpr std::size_t idle_read_size = 512;
constexpr std::size_t busy_read_size = std::size_t{32} << 10U;

/// For a read that was cancelled to end.
constexpr std::chrono::seconds grace_time{1};

bytes date_now() {
    return fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(std::time(nullptr)));
}

} // namespace

http_connection::http_connection(socket accepted, door_facts door, surroundings& shared)
    : shared_(shared)
    , stream_(std::move(accepted))
    , deadline_(stream_.get_executor())
    , door_(std::move(door))
    , http_(shared.limits.head_size_max)
    , queue_(shared.backlog) {
    ++shared_.connection_count;
}

http_connection::~http_connection() {
    leave();
}

/// Makes room for others. Who answers may hold on to a connection that is closed.
void http_connection::leave() {
    shared_.connection_count -= std::exchange(is_counted_, false) ? 1 : 0;
    shared_.stream_count -= std::exchange(is_streaming_, false) ? 1 : 0;
    forget_response();
}

void http_connection::start() {
    asio::ip::address address = peer();
    if (address.is_v6() && address.to_v6().is_v4_mapped()) {
        address = asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
    }
    request_.peer_ip = address.to_string();
    door_.security.keys == nullptr ? read_request() : secure();
}

/// TLS, or plain HTTP where the door takes both.
void http_connection::secure() {
    limit(shared_.limits.idle_timeout);
    stream_.detect_tls([self = shared_from_this()](const error_code& failed, bool is_tls) {
        if (failed || self->phase_ == phase::closed) {
            return self->close();
        }
        if (is_tls) {
            return self->stream_.begin_tls(
                self->door_.renewed_keys ? self->door_.renewed_keys() : *self->door_.security.keys,
                *self->shared_.handshakes,
                [self](const error_code& refused) {
                    refused || self->phase_ == phase::closed ? self->close() : self->read_request();
                }
            );
        }
        self->door_.security.is_required
            ? self->refuse(421, "this port accepts only HTTPS (admin.forceHttps); use https://")
            : self->read_request();
    });
}

void http_connection::refuse(unsigned status, bytes_view reason) {
    phase_ = phase::serving;
    http_.close_after_response();
    respond(problem(status, reason));
}

void http_connection::turn_away() {
    refuse(503, "too many connections to the admin endpoint (admin.maxConnections)");
}

bool http_connection::has_begun() const {
    return http_.is_within_request() || http_.input_size() != 0;
}

void http_connection::wind_up() {
    if (phase_ == phase::streaming || phase_ == phase::draining ||
        (phase_ == phase::reading && !has_begun())) {
        close();
    }
}

void http_connection::drop(std::string_view reason) {
    shared_.drops.line(
        std::chrono::steady_clock::now(),
        log_level::warning,
        "admin connection dropped peer={} reason=\"{}\"",
        request_.peer_ip,
        reason
    );
    close();
}

bool http_connection::is_unused() {
    error_code ignored; // a broken socket has nothing to read
    return phase_ == phase::reading && !was_served_ && !stream_.awaits_turn() &&
           stream_.raw().available(ignored) == 0;
}

std::chrono::steady_clock::time_point http_connection::waiting_since() const {
    const bool waits =
        phase_ == phase::reading || phase_ == phase::responding || phase_ == phase::draining;
    return waits ? limited_at_ : std::chrono::steady_clock::time_point::max();
}

// ---- reading ----

void http_connection::read_request() {
    if (shared_.is_stopping) {
        return close();
    }
    phase_ = phase::reading;
    limit(shared_.limits.idle_timeout);
    parse();
}

/// Reads on as far as the input reaches.
void http_connection::parse() {
    const auto read = http_.parse();
    if (!read) {
        return refuse(read.error().status, read.error().reason);
    }
    if (read->has_head && !admit()) {
        return;
    }
    request_.body += read->body;
    if (request_.body.size() > body_size_max_) {
        return refuse(413, "the body is too large");
    }
    if (read->has_advanced && !http_.is_within_request()) {
        phase_ = phase::serving;
        return serve();
    }
    if (!read->has_head) {
        return receive();
    }
    limit(shared_.limits.idle_timeout);
    return http_.expects_continue() ? continue_request() : parse();
}

/// Turns the head into a request, and asks the service about it. @return false if it is answered
bool http_connection::admit() {
    const request_head& head = http_.head();
    request_ = {
        head.method, {}, {}, head.fields, {}, request_.peer_ip, door_.index, door_.is_local};
    if (const tls::session* const own = stream_.tls_session();
        own != nullptr && !own->peer_tenant().empty()) {
        request_.certified_tenant = own->peer_tenant();
        request_.certified_subject = own->peer_subject().value();
    }
    http_service::admission admitted;
    const bool has_run = contain("admitting an admin request", [&] {
        const auto parsed = parse_target(head.target, request_);
        admitted = parsed ? shared_.service->admit(request_)
                          : http_service::admission{problem(400, parsed.error())};
    });
    if (!has_run) {
        admitted.refusal = problem(500, internal_error_text);
    }
    body_size_max_ = admitted.body_size_max;
    if (!admitted.refusal && http_.content_length().value_or(0) > body_size_max_) {
        admitted.refusal = problem(
            413,
            body_size_max_ == 0
                ? bytes{"this request must not have a body"}
                : fmt::format("the body is too large; the maximum is {} bytes", body_size_max_)
        );
    }
    if (!admitted.refusal) {
        return true;
    }
    phase_ = phase::serving;
    respond(*std::move(admitted.refusal));
    return false;
}

void http_connection::continue_request() {
    asio::async_write(
        stream_,
        asio::buffer(http1_protocol::continue_response),
        [self = shared_from_this()](const error_code& failed, std::size_t) {
            failed || self->phase_ == phase::closed ? self->close() : self->parse();
        }
    );
}

void http_connection::receive() {
    if (!has_begun()) {
        bytes{}.swap(incoming_);
    }
    incoming_.resize(has_begun() ? busy_read_size : idle_read_size);
    stream_.async_read_some(
        asio::buffer(incoming_),
        [self = shared_from_this()](const error_code& failed, std::size_t size) {
            if (self->phase_ == phase::closed) {
                return;
            }
            if (!failed) {
                self->http_.receive(bytes_view{self->incoming_}.substr(0, size));
                return self->parse();
            }
            if (!self->is_late_) {
                return self->close();
            }
            self->refuse(
                408,
                fmt::format(
                    "the request did not arrive completely within {} ms (admin.idleTimeout)",
                    self->shared_.limits.idle_timeout.count()
                )
            );
        }
    );
}

void http_connection::serve() {
    deadline_.cancel(); // the service has its own bounds
    if (!contain("serving an admin request", [&] { shared_.service->serve(shared_from_this()); })) {
        abort_stream();
        respond(problem(500, internal_error_text));
    }
}

// ---- answering ----

void http_connection::respond(http_response response) {
    if (phase_ != phase::serving) {
        return;
    }
    if (http_.is_within_request() || shared_.is_stopping) { // the rest of a body is no request
        http_.close_after_response();
    }
    bytes content;
    http_.write_head(content, head_of(response, response.body.size(), date_now()));
    http_.write_body(content, response.body);
    write(std::move(content), http_.keeps_alive());
}

void http_connection::write(bytes content, bool keeps_alive) {
    phase_ = phase::responding;
    output_ = std::move(content);
    was_served_ = true;
    count_response();
    limit(shared_.limits.write_timeout);
    asio::async_write(
        stream_,
        asio::buffer(output_),
        [self = shared_from_this(), keeps_alive](const error_code& failed, std::size_t) {
            // It may have been closed when this was on its way.
            const bool is_over = failed || self->phase_ == phase::closed;
            is_over ? self->close() : self->on_written(keeps_alive);
        }
    );
}

void http_connection::count_response() {
    response_place_ = shared_.responding.insert(shared_.responding.end(), this);
    shared_.response_sum += output_.size();
    // A small response is in the socket at once, and is no reason to end a large one.
    constexpr std::size_t small_size = std::size_t{64} << 10U;
    while (output_.size() > small_size && shared_.response_sum > shared_.limits.response_sum_max &&
           shared_.responding.front() != this) {
        shared_.responding.front()->drop("unread responses of all clients take too much memory");
    }
}

void http_connection::forget_response() {
    if (const auto place = std::exchange(response_place_, std::nullopt)) {
        shared_.responding.erase(*place);
        shared_.response_sum -= output_.size();
    }
}

void http_connection::on_written(bool keeps_alive) {
    forget_response();
    bytes{}.swap(output_);
    bytes{}.swap(request_.body);
    keeps_alive ? read_request() : drain();
}

void http_connection::begin_stream(http_response head, std::function<void()> gone) {
    if (phase_ == phase::closed) {
        return gone();
    }
    if (phase_ != phase::serving) {
        return;
    }
    if (!may_stream()) {
        respond(problem(
            503,
            "too many open streams; the remaining connections (admin.maxConnections) are reserved "
            "for short requests"
        ));
        return gone();
    }
    gone_ = std::move(gone);
    is_streaming_ = true;
    ++shared_.stream_count;
    bytes content;
    http_.close_after_response();
    http_.write_head(content, head_of(head, std::nullopt, date_now()));
    if (!http_.has_body()) {
        return write(std::move(content), false);
    }
    phase_ = phase::streaming;
    output_ = std::move(content);
    bytes(idle_read_size, '\0').swap(incoming_);
    await_end_of_peer();
    write_stream_octets(output_);
}

/// So that requests that end, above all those for health, find a connection.
bool http_connection::may_stream() const {
    constexpr std::size_t reserve_max = 64;
    const std::size_t most = shared_.limits.connection_count_max;
    const std::size_t reserve = std::min(reserve_max, (most + 3) / 4);
    return shared_.stream_count < std::max<std::size_t>(1, most - std::min(most, reserve));
}

/// Whether so many octets more may wait. What is sent to a reader that has taken everything before
/// may: otherwise it could never get a large part.
bool http_connection::keeps_up(std::size_t size) const {
    return queue_.empty() ||
           (queue_.size() + size <= shared_.limits.stream_backlog_max &&
            shared_.backlog.size() + size <= shared_.limits.stream_backlog_sum_max);
}

void http_connection::send(const stream_part_pointer& part) {
    if (phase_ != phase::streaming || is_ending_ || part->content().empty()) {
        return;
    }
    bytes_view framed = http_.is_chunked() ? part->chunk() : part->content();
    if (!is_writing_ && queue_.empty()) {
        // Mostly the socket takes all of it: no copy, no timer, no way through the event loop.
        framed.remove_prefix(stream_.try_write(framed));
        if (framed.empty()) {
            return;
        }
    }
    if (!keeps_up(framed.size())) {
        return close();
    }
    queue_.push(part, framed);
    write_stream();
}

void http_connection::on_drained(std::function<void()> then) {
    if (phase_ == phase::streaming && !is_ending_) {
        drained_ = std::move(then);
        write_stream();
    }
}

void http_connection::abort_stream() {
    if (phase_ == phase::streaming) {
        close();
    }
}

void http_connection::end_stream() {
    if (phase_ == phase::streaming && !is_ending_) {
        is_ending_ = true;
        write_stream();
    }
}

void http_connection::write_stream() {
    if (is_writing_) {
        return;
    }
    if (!queue_.empty()) {
        return write_stream_octets(queue_.begin_write());
    }
    if (is_ending_ && http_.is_chunked() && !std::exchange(is_end_written_, true)) {
        return write_stream_octets(http_.end_of_body());
    }
    if (is_ending_) {
        return close();
    }
    if (drained_) {
        std::exchange(drained_, nullptr)();
    }
}

/// They stay where they are until that is done.
void http_connection::write_stream_octets(bytes_view octets) {
    is_writing_ = true;
    limit(shared_.limits.write_timeout);
    asio::async_write(
        stream_,
        asio::buffer(octets.data(), octets.size()),
        [self = shared_from_this()](const error_code& failed, std::size_t) {
            self->is_writing_ = false;
            self->deadline_.cancel(); // a stream may be silent
            self->queue_.end_write();
            if (failed) {
                return self->close();
            }
            bytes{}.swap(self->output_);
            if (self->phase_ == phase::streaming) {
                self->write_stream();
            }
        }
    );
}

/// The reader of a stream says nothing; what comes is its end.
void http_connection::await_end_of_peer() {
    stream_.async_read_some(
        asio::buffer(incoming_),
        [self = shared_from_this()](const error_code& failed, std::size_t) {
            if (self->phase_ != phase::streaming) {
                return;
            }
            failed ? self->close() : self->await_end_of_peer();
        }
    );
}

// ---- the end ----

void http_connection::drain() {
    phase_ = phase::draining;
    stream_.end_output();
    limit(drain_time);
    incoming_.resize(busy_read_size);
    read_and_forget();
}

void http_connection::read_and_forget() {
    stream_.async_read_some(
        asio::buffer(incoming_),
        [self = shared_from_this()](const error_code& failed, std::size_t size) {
            self->drained_size_ += size;
            if (failed || self->phase_ == phase::closed || self->drained_size_ > drained_size_max) {
                return self->close();
            }
            self->read_and_forget();
        }
    );
}

void http_connection::close() {
    if (phase_ == phase::closed) {
        return;
    }
    phase_ = phase::closed;
    deadline_.cancel();
    drained_ = nullptr;
    queue_.clear();
    stream_.close();
    leave();
    if (gone_) {
        std::exchange(gone_, nullptr)();
    }
}

/// There is one deadline at a time: of what the connection waits for now.
void http_connection::limit(std::chrono::milliseconds from_now) {
    limited_at_ = std::chrono::steady_clock::now();
    deadline_.expires_at(limited_at_ + from_now);
    deadline_.async_wait([weak = weak_from_this()](const error_code& cancelled) {
        const auto self = weak.lock();
        if (!cancelled && self && self->phase_ != phase::closed) {
            self->on_deadline();
        }
    });
}

void http_connection::on_deadline() {
    if (phase_ != phase::reading || !has_begun() || is_late_) {
        return close();
    }
    is_late_ = true;
    stream_.cancel();  // the read fails, and the peer is told why
    limit(grace_time); // unless it had just completed, and another one was begun
}

} // namespace conclave::admin
