#include "test/bench/etcd_channel.hpp"

#include "test/bench/failure.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace conclave::bench {

namespace {

constexpr std::size_t channel_read_size = std::size_t{256} * 1024;

/// So that the member never waits for leave to send.
constexpr std::int32_t window_size = 1 << 30;

nghttp2_nv header(std::string_view name, std::string_view value) {
    const auto octets = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {octets(name), octets(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

constexpr std::size_t prefix_size = 5;

/// Appends a message with gRPC's prefix: not compressed, and how long.
void append_message(std::string& to, bytes_view message) {
    to += '\0';
    for (unsigned index = 4; index > 0; --index) {
        to += static_cast<char>(message.size() >> (8 * (index - 1)));
    }
    to += message;
}

/// Precondition: the prefix is whole.
std::size_t announced_size(bytes_view prefix) {
    std::size_t size = 0;
    for (std::size_t index = 1; index < prefix_size; ++index) {
        size = (size << 8U) | static_cast<std::uint8_t>(prefix[index]);
    }
    return size;
}

descriptor dial(const endpoint& member) {
    descriptor socket{::socket(member.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const int enabled = 1;
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
    const auto* address = reinterpret_cast<const sockaddr*>(&member.address);
    if (socket.get() < 0 || ::connect(socket.get(), address, member.address_size) != 0) {
        throw connection_failure(
            fmt::format("cannot connect to {}: {}", member.name, std::strerror(errno))
        );
    }
    return socket;
}

} // namespace

etcd_channel::etcd_channel(const endpoint& member, std::size_t slots, listener told)
    : name_(member.name)
    , socket_(dial(member))
    , calls_(slots)
    , told_(std::move(told))
    , scratch_(channel_read_size) {
    if (!member.authority_file.empty()) {
        tls_.emplace(member.authority_file);
    }
    start_session();
}

void etcd_channel::start_session() {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, &etcd_channel::on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &etcd_channel::on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &etcd_channel::on_close);
    nghttp2_session* created = nullptr;
    nghttp2_session_client_new(&created, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    session_.reset(created);
    const std::array<nghttp2_settings_entry, 2> settings{{
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, static_cast<std::uint32_t>(window_size)},
        {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
    }};
    nghttp2_submit_settings(session_.get(), NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, window_size);
}

void etcd_channel::begin(std::size_t slot, bytes_view path, bytes_view request) {
    call& made = calls_[slot];
    made.request.clear();
    append_message(made.request, request);
    made.stays_open = false;
    submit(made, path);
}

void etcd_channel::open(std::size_t slot, bytes_view path) {
    call& made = calls_[slot];
    made.request.clear();
    made.stays_open = true;
    submit(made, path);
}

void etcd_channel::send(std::size_t slot, bytes_view request) {
    call& made = calls_[slot];
    append_message(made.request, request);
    nghttp2_session_resume_data(session_.get(), made.stream); // fails if it does not wait
}

void etcd_channel::submit(call& made, bytes_view path) {
    made.sent = 0;
    made.answer.clear();
    made.has_succeeded = false;
    const std::array headers{
        header(":method", "POST"),
        header(":scheme", tls_ ? "https" : "http"),
        header(":path", path),
        header(":authority", name_),
        header("content-type", "application/grpc"),
        header("te", "trailers"),
        header("token", token_),
    };
    const std::size_t header_count = headers.size() - (token_.empty() ? 1 : 0);
    nghttp2_data_provider body{};
    body.source.ptr = &made;
    body.read_callback = &etcd_channel::read_request;
    made.stream =
        nghttp2_submit_request(session_.get(), nullptr, headers.data(), header_count, &body, &made);
    if (made.stream < 0) {
        fail(nghttp2_strerror(made.stream));
    }
}

ssize_t etcd_channel::
    read_request(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t size, std::uint32_t* flags, nghttp2_data_source* source, void*) {
    call& made = *static_cast<call*>(source->ptr);
    const std::size_t count = std::min(size, made.request.size() - made.sent);
    std::memcpy(into, made.request.data() + made.sent, count);
    made.sent += count;
    if (made.sent < made.request.size()) {
        return static_cast<ssize_t>(count);
    }
    if (made.stays_open) {
        made.request.clear();
        made.sent = 0;
        return count == 0 ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(count);
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(count);
}

int etcd_channel::on_header(
    nghttp2_session* session,
    const nghttp2_frame* frame,
    const std::uint8_t* name,
    std::size_t name_size,
    const std::uint8_t* value,
    std::size_t value_size,
    std::uint8_t,
    void* self
) {
    const std::string_view key{reinterpret_cast<const char*>(name), name_size};
    const std::string_view text{reinterpret_cast<const char*>(value), value_size};
    auto* made =
        static_cast<call*>(nghttp2_session_get_stream_user_data(session, frame->hd.stream_id));
    if (made != nullptr && key == "grpc-status") {
        made->has_succeeded = text == "0";
    } else if (key == "grpc-message") {
        static_cast<etcd_channel*>(self)->refusal_ = text;
    }
    return 0;
}

int etcd_channel::on_data(
    nghttp2_session* session,
    std::uint8_t,
    std::int32_t stream,
    const std::uint8_t* data,
    std::size_t size,
    void* self
) {
    auto* made = static_cast<call*>(nghttp2_session_get_stream_user_data(session, stream));
    if (made != nullptr) {
        made->answer.append(reinterpret_cast<const char*>(data), size);
        static_cast<etcd_channel*>(self)->read_messages(*made);
    }
    return 0;
}

void etcd_channel::read_messages(call& made) {
    bytes_view rest = made.answer;
    while (rest.size() >= prefix_size && rest.size() >= prefix_size + announced_size(rest)) {
        const std::size_t size = prefix_size + announced_size(rest);
        const auto slot = static_cast<std::size_t>(&made - calls_.data());
        told_.on_message(slot, rest.substr(prefix_size, size - prefix_size));
        rest.remove_prefix(size);
    }
    made.answer.erase(0, made.answer.size() - rest.size());
}

int etcd_channel::on_close(
    nghttp2_session* session, std::int32_t stream, std::uint32_t code, void* self
) {
    auto& channel = *static_cast<etcd_channel*>(self);
    const auto* made = static_cast<call*>(nghttp2_session_get_stream_user_data(session, stream));
    if (made == nullptr) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    const auto slot = static_cast<std::size_t>(made - channel.calls_.data());
    if (code == NGHTTP2_NO_ERROR && made->has_succeeded) {
        channel.told_.on_end(slot);
    } else if (channel.told_.on_refusal) {
        channel.told_.on_refusal(slot, channel.refusal_);
    } else {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return 0;
}

bool etcd_channel::flush() {
    const std::uint8_t* chunk = nullptr;
    bytes plain;
    for (;;) {
        const ssize_t size = nghttp2_session_mem_send(session_.get(), &chunk);
        if (size == NGHTTP2_ERR_CALLBACK_FAILURE) { // from `on_close`
            fail("takes no more calls on this connection; see whether the server is stopping");
        }
        if (size < 0) {
            fail(nghttp2_strerror(static_cast<int>(size)));
        }
        if (size == 0) {
            break;
        }
        (tls_ ? plain : outgoing_)
            .append(reinterpret_cast<const char*>(chunk), static_cast<std::size_t>(size));
    }
    if (tls_) {
        tls_->encrypt(plain, outgoing_);
    }
    std::size_t sent = 0;
    while (sent < outgoing_.size()) {
        const ssize_t count = ::send(
            socket_.get(),
            outgoing_.data() + sent,
            outgoing_.size() - sent,
            MSG_DONTWAIT | MSG_NOSIGNAL
        );
        if (count < 0 && errno == EAGAIN) {
            break;
        }
        if (count < 0 && errno != EINTR) {
            fail(std::strerror(errno));
        }
        sent += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
    }
    outgoing_.erase(0, sent);
    return outgoing_.empty();
}

void etcd_channel::receive() {
    const ssize_t count = ::recv(socket_.get(), scratch_.data(), scratch_.size(), MSG_DONTWAIT);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (count <= 0) {
        fail(count == 0 ? "closed the connection" : std::strerror(errno));
    }
    bytes_view plain{
        reinterpret_cast<const char*>(scratch_.data()), static_cast<std::size_t>(count)};
    plain = tls_ ? tls_->decrypt(plain) : plain;
    const ssize_t taken = nghttp2_session_mem_recv(
        session_.get(), reinterpret_cast<const std::uint8_t*>(plain.data()), plain.size()
    );
    if (taken != std::ssize(plain)) {
        throw failure(fmt::format("{} refused a call, or broke the protocol: {}", name_, refusal_));
    }
}

void etcd_channel::run_until(function_ref<bool()> is_done) {
    constexpr int patience_ms = 120'000;
    while (!is_done()) {
        const auto events = static_cast<short>(flush() ? POLLIN : POLLIN | POLLOUT);
        pollfd waiting{.fd = fd(), .events = events, .revents = 0};
        if (::poll(&waiting, 1, patience_ms) == 0) {
            fail("no reply");
        }
        receive();
    }
}

void etcd_channel::fail(std::string_view what) const {
    throw connection_failure(fmt::format("{}: {}", name_, what));
}

} // namespace conclave::bench
