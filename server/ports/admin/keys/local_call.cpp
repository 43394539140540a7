#include "server/ports/admin/keys/local_call.hpp"

#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"

#include <fmt/format.h>

namespace conclave::admin {

namespace {

/// As on the port for etcd clients.
constexpr std::chrono::seconds first_answer_timeout{7};

http_response problem_of_call(kv::error end) {
    const auto with_advice = [end](unsigned status, bytes_view advice) {
        return problem(status, fmt::format("{}; {}", kv::status_of(end).text, advice));
    };
    switch (end) {
    case kv::error::empty_user:
    case kv::error::permission_denied:
        return refusal_of_keys();
    case kv::error::request_too_large:
        return with_advice(413, "use a smaller value");
    case kv::error::no_space:
        return with_advice(507, "see etcdctl alarm list");
    case kv::error::try_another_member:
        return problem(503, "this server cannot serve the request now; use another server");
    case kv::error::no_leader:
    case kv::error::too_many_requests:
        return with_advice(503, "try again later");
    default:
        return with_advice(503, "the request may or may not have been executed");
    }
}

/// The endpoint does not keep the port of its client.
bytes peer_of_call(const bytes& ip) {
    return ip.find(':') == bytes::npos ? ip + ":0" : "[" + ip + "]:0";
}

} // namespace

prefix_range::prefix_range(const http_request& of)
    : key(of.parameter("prefix").value_or(""))
    , range_end(key, 0, key.find_last_not_of('\xff') + 1) {
    if (key.empty()) {
        key.push_back('\0');
    }
    if (range_end.empty()) {
        range_end.push_back('\0');
    } else {
        ++range_end.back();
    }
}

void local_call::begin(kv::method what, bytes request) {
    if (all_.port == nullptr) {
        return asked_.exchange->respond(problem(
            409, "this server has no port for etcd clients: use another one, or set etcd.clientPort"
        ));
    }
    all_.open.emplace(number_, shared_from_this());
    // A write without a user also fails if an entry before it in the log enables authentication.
    const bool is_write = what == kv::method::txn;
    const bool is_root = is_write ? asked_.by.has_token : asked_.by.is == role::operator_;
    local_call_port::call made{
        what,
        std::move(request),
        is_root ? kv::encode(kv::caller{kv::root_name}) : bytes{},
        peer_of_call(asked_.asked().peer_ip),
        [post = all_.post, weak = weak_from_this()](kv::call_output output) {
            post([weak, output = std::move(output)]() mutable {
                if (const auto self = weak.lock()) {
                    self->on_output(std::move(output));
                }
            });
        }};
    all_.context.core.command(
        [port = all_.port, number = number_, by = asked_.by, is_write, made = std::move(made)](
            const server_view& view, replica::instant
        ) mutable {
            const bool is_permitted = is_write ? may_change_keys(view.protections(), by)
                                               : may_see_keys(view.protections(), by);
            if (is_permitted) {
                port->begin(number, std::move(made));
            }
            return is_permitted;
        },
        [self = shared_from_this()](bool is_permitted) {
            if (!is_permitted) {
                self->finish(kv::error::permission_denied);
            } else if (!self->is_open()) { // its timeout may have reached the core first
                self->close();
            }
        }
    );
    restart_timeout();
}

void local_call::restart_timeout() {
    after(first_answer_timeout, [this, number = ++timeout_number_] {
        if (!is_streaming_ && number == timeout_number_) {
            finish(kv::error::timeout);
        }
    });
}

void local_call::on_output(kv::call_output output) {
    if (output.delay == kv::delay_news::ends) {
        return restart_timeout();
    }
    if (output.delay != kv::delay_news::none) { // a call that waits for a budget is not late
        ++timeout_number_;
        return;
    }
    waiting_.push_back(std::move(output));
    if (!awaits_reader_) {
        translate_next();
    }
}

void local_call::translate_next() {
    if (try_stream_more()) {
        return await_reader();
    }
    awaits_reader_ = false;
    if (waiting_.empty()) {
        return on_core([size = std::exchange(taken_size_, 0)](auto& port, auto number) {
            port.on_sent(number, size);
        });
    }
    message_ = waiting_.front().take_whole();
    const std::optional<kv::error> end = waiting_.front().end;
    waiting_.pop_front();
    taken_size_ += message_.size();
    if (!message_.empty() && is_open()) {
        on_message(message_);
    }
    if (end) {
        finish(*end);
    } else if (is_streaming_) {
        await_reader();
    }
}

/// Other requests get their turn before the next part.
void local_call::await_reader() {
    awaits_reader_ = true;
    asked_.exchange->on_drained(std::bind_front(all_.post, while_open([this] { translate_next(); }))
    );
}

void local_call::respond(http_response response) {
    close();
    asked_.exchange->respond(std::move(response));
}

void local_call::stream(bytes_view content_type, bytes_view part) {
    if (!std::exchange(is_streaming_, true)) {
        asked_.exchange->begin_stream(
            {200, bytes{content_type}, {}, {{"X-Accel-Buffering", "no"}}},
            while_open([this] { close(); })
        );
    }
    asked_.exchange->send(make_part(part));
}

void local_call::finish(kv::error end) {
    if (!is_open()) {
        return;
    }
    if (!is_streaming_) {
        on_failure();
        return respond(problem_of_call(end));
    }
    close();
    if (const std::optional<bytes> last = last_part(end)) {
        asked_.exchange->send(make_part(*last));
        asked_.exchange->end_stream();
    } else {
        asked_.exchange->abort_stream();
    }
}

void local_call::send(bytes message) {
    on_core([message = std::move(message)](auto& port, auto number) { port.send(number, message); }
    );
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees it

void local_call::close() {
    on_core(&local_call_port::close);
    all_.open.erase(number_);
}

void local_call::after(std::chrono::milliseconds delay, std::function<void()> then) {
    all_.context.call_after(delay, while_open(std::move(then)));
}

void local_call::audit(bytes_view operation, bytes target, bool succeeded) const {
    note(
        all_.context.audit, asked_.asked(), asked_.by.who, operation, std::move(target), succeeded
    );
}

/// The result keeps this call alive only while it runs.
std::function<void()> local_call::while_open(std::function<void()> what) {
    return [weak = weak_from_this(), what = std::move(what)] {
        if (const auto self = weak.lock(); self && self->is_open()) {
            what();
        }
    };
}

void local_call::on_core(std::function<void(local_call_port&, std::uint32_t)> run) {
    all_.context.core.command(
        [port = all_.port, number = number_, run = std::move(run)](server_view&, replica::instant) {
            run(*port, number);
            return true;
        },
        [](bool) {}
    );
}

} // namespace conclave::admin
