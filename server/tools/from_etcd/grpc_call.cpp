#include "server/tools/from_etcd/grpc_call.hpp"

#include "server/tools/maintenance/progress.hpp"

#include <conclave/endpoint_text.hpp>
#include <conclave/jute.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <nghttp2/nghttp2.h>
#include <vector>

namespace conclave::migration {

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds connect_time_max{10};
constexpr std::chrono::seconds silence_max{30};

/// Keeps a fast link with a long round trip busy. TCP stops the server while the caller is busy.
constexpr std::int32_t window_size = 32 << 20;

bytes_view view_of(const std::uint8_t* data, std::size_t size) {
    return {reinterpret_cast<const char*>(data), size};
}

/// nghttp2 copies both texts, and changes neither.
nghttp2_nv field_of(bytes_view name, bytes_view value) {
    const auto pointer_to = [](bytes_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {pointer_to(name), pointer_to(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

} // namespace

class grpc_call::transfer {
public:
    transfer() { open_session(); }

    void begin(const grpc_target& to, const std::string& method, bytes_view request) {
        subject_ = fmt::format("the call {} at {}", method, to.url);
        end_.reset();
        status_.reset();
        has_ended_ = false;
        jute::writer{body_}(false, static_cast<std::uint32_t>(request.size())); // not compressed
        body_ += request;
        const bool is_secure = to.url.starts_with("https://");
        const std::string authority = to.url.substr(to.url.find("://") + 3);
        submit(is_secure ? "https" : "http", authority, method, text::without_controls(to.token));
        const auto address = parse_endpoint(authority, 0);
        if (to.url.starts_with("unix")) {
            fail("this command cannot use a Unix socket; give a URL with http or https");
        }
        if (!address) {
            fail(address.error());
        }
        with_server([&] {
            if (!server_) {
                server_.emplace(*address, connect_time_max);
                if (is_secure) {
                    server_->secure(*to.tls, "h2");
                }
            }
            send_output();
        });
    }

    ~transfer() = default;
    transfer(const transfer&) = delete;
    transfer& operator=(const transfer&) = delete;

    std::optional<bytes> try_next(std::chrono::milliseconds wait) {
        maintenance::progress::current().stop_if_interrupted();
        std::optional<bytes> message = take_message();
        if (!message && !end_) {
            with_server([&] { receive(wait); });
            message = take_message();
        }
        if (!message && end_) {
            check_end();
            has_ended_ = true;
        }
        return message;
    }

    void expect_progress(steady_clock::time_point since) const {
        if (steady_clock::now() - std::max(since, last_heard_) > silence_max) {
            fail(fmt::format("no answer for {} s", silence_max.count()));
        }
    }

    [[nodiscard]] bool has_ended() const { return has_ended_; }

private:
    static transfer& of(void* self) { return *static_cast<transfer*>(self); }

    void with_server(function_ref<void()> use) const {
        try {
            use();
        } catch (const remote::stream_failure& failed) {
            fail(failed.what());
        }
    }

    void check(std::ptrdiff_t returned) const {
        if (returned < 0) {
            fail(::nghttp2_strerror(static_cast<int>(returned)));
        }
    }

    void open_session() {
        nghttp2_session_callbacks* callbacks = nullptr;
        check(::nghttp2_session_callbacks_new(&callbacks));
        ::nghttp2_session_callbacks_set_on_header_callback(callbacks, &on_field);
        ::nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &on_body);
        ::nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &on_close);
        nghttp2_session* opened = nullptr;
        const int returned = ::nghttp2_session_client_new(&opened, callbacks, this);
        ::nghttp2_session_callbacks_del(callbacks);
        check(returned);
        session_.reset(opened);
        const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_size};
        check(::nghttp2_submit_settings(opened, NGHTTP2_FLAG_NONE, &window, 1));
        check(::nghttp2_session_set_local_window_size(opened, NGHTTP2_FLAG_NONE, 0, window_size));
    }

    void
    submit(bytes_view scheme, bytes_view authority, const std::string& method, bytes_view token) {
        const std::string path = "/etcdserverpb." + method;
        std::vector<nghttp2_nv> fields{
            field_of(":method", "POST"),
            field_of(":scheme", scheme),
            field_of(":authority", authority),
            field_of(":path", path),
            field_of("content-type", "application/grpc"),
            field_of("te", "trailers"),
            field_of("hasleader", "true")}; // a member that is cut off must end the call
        if (!token.empty()) {
            fields.push_back(field_of("token", token));
        }
        const nghttp2_data_provider body{{}, &on_request_body};
        check(::nghttp2_submit_request(
            session_.get(), nullptr, fields.data(), fields.size(), &body, nullptr
        ));
    }

    static ssize_t on_request_body(
        nghttp2_session*,
        std::int32_t,
        std::uint8_t* into,
        std::size_t room,
        std::uint32_t* flags,
        nghttp2_data_source*,
        void* self
    ) {
        bytes& body = of(self).body_;
        const std::size_t size = body.copy(reinterpret_cast<char*>(into), room);
        body.erase(0, size);
        *flags |= body.empty() ? NGHTTP2_DATA_FLAG_EOF : NGHTTP2_DATA_FLAG_NONE;
        return static_cast<ssize_t>(size);
    }

    static int on_body(
        nghttp2_session*,
        std::uint8_t,
        std::int32_t,
        const std::uint8_t* data,
        std::size_t size,
        void* self
    ) {
        of(self).received_ += view_of(data, size);
        of(self).last_heard_ = steady_clock::now();
        return 0;
    }

    static int on_field(
        nghttp2_session*,
        const nghttp2_frame*,
        const std::uint8_t* name,
        std::size_t name_size,
        const std::uint8_t* value,
        std::size_t value_size,
        std::uint8_t,
        void* self
    ) {
        if (view_of(name, name_size) == "grpc-status") {
            of(self).status_ = text::to_number<std::uint8_t>(view_of(value, value_size));
        } else if (view_of(name, name_size) == "grpc-message") {
            of(self).status_text_ = text::without_controls(view_of(value, value_size));
        }
        return 0;
    }

    static int on_close(nghttp2_session*, std::int32_t, std::uint32_t code, void* self) {
        of(self).end_ =
            code == NGHTTP2_NO_ERROR
                ? "the answer is incomplete"
                : fmt::format("the stream was reset: {}", ::nghttp2_http2_strerror(code));
        return 0;
    }

    void send_output() {
        bytes output;
        const std::uint8_t* data = nullptr;
        while (const ssize_t size = ::nghttp2_session_mem_send(session_.get(), &data)) {
            check(size);
            output += view_of(data, static_cast<std::size_t>(size));
        }
        server_->send(output);
    }

    /// Sends first, so that a failure to send cannot hide the messages that have arrived.
    void receive(std::chrono::milliseconds wait) {
        received_.erase(0, std::exchange(taken_size_, 0));
        send_output();
        if (::nghttp2_session_want_read(session_.get()) == 0) {
            fail("the server has ended the connection, or does not speak gRPC");
        }
        const std::optional<bytes_view> input = server_->try_receive(wait);
        if (input && input->empty()) {
            fail("the server has closed the connection");
        }
        if (input) {
            const auto* const data = reinterpret_cast<const std::uint8_t*>(input->data());
            check(::nghttp2_session_mem_recv(session_.get(), data, input->size()));
        }
    }

    std::optional<bytes> take_message() {
        jute::reader in{bytes_view{received_}.substr(taken_size_)};
        std::uint8_t compression = 0;
        std::uint32_t size = 0;
        in(compression, size);
        if (in.ok() && compression != 0) {
            fail("the server does not speak gRPC");
        }
        if (!in.ok() || in.rest().size() < size) {
            return std::nullopt;
        }
        taken_size_ = received_.size() - in.rest().size() + size;
        return bytes{in.rest().substr(0, size)};
    }

    void check_end() const {
        if (status_.value_or(0) != 0) {
            fail(status_text_, static_cast<kv::grpc_code>(*status_));
        }
        if (!status_ || taken_size_ != received_.size()) {
            fail(*end_);
        }
    }

    [[noreturn]] void
    fail(std::string_view reason, kv::grpc_code code = kv::grpc_code::unavailable) const {
        throw call_failure{code, fmt::format("{} failed: {}", subject_, reason)};
    }

    std::string subject_;
    bytes body_;
    bytes received_;
    std::size_t taken_size_ = 0; ///< of `received_`
    steady_clock::time_point last_heard_;
    std::optional<std::string>
        end_; ///< the stream is closed; the reason if the answer lacks a part
    std::optional<std::uint8_t> status_;
    std::string status_text_;
    bool has_ended_ = false;
    std::optional<remote::stream> server_;
    std::unique_ptr<nghttp2_session, tls::freed_by<::nghttp2_session_del>> session_;
};

grpc_call::grpc_call(const grpc_target& to, const std::string& method, bytes_view request)
    : transfer_(std::make_unique<transfer>()) {
    transfer_->begin(to, method, request);
}

void grpc_call::begin_next(const grpc_target& to, const std::string& method, bytes_view request) {
    transfer_->begin(to, method, request);
}

grpc_call::~grpc_call() = default;

std::optional<bytes> grpc_call::try_next(std::chrono::milliseconds wait) {
    return transfer_->try_next(wait);
}

std::optional<bytes> grpc_call::next() {
    constexpr std::chrono::milliseconds interval{100};
    for (const auto begun = steady_clock::now(); !has_ended(); expect_progress(begun)) {
        if (std::optional<bytes> message = try_next(interval)) {
            return message;
        }
    }
    return std::nullopt;
}

void grpc_call::expect_progress(steady_clock::time_point since) const {
    transfer_->expect_progress(since);
}

bool grpc_call::has_ended() const {
    return transfer_->has_ended();
}

} // namespace conclave::migration
