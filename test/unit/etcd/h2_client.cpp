#include "test/unit/etcd/h2_client.hpp"

#include <algorithm>
#include <array>

namespace conclave::test {

namespace {

bytes text_of(const std::uint8_t* data, std::size_t size) {
    return {reinterpret_cast<const char*>(data), size};
}

nghttp2_nv field(const std::string& name, const std::string& value) {
    const auto octets = [](const std::string& text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {octets(name), octets(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

} // namespace

h2_client::h2_client(std::uint32_t window_size) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks,
        [](nghttp2_session*,
           const nghttp2_frame* frame,
           const std::uint8_t* name,
           std::size_t name_size,
           const std::uint8_t* value,
           std::size_t value_size,
           std::uint8_t,
           void* self) {
            answer& to = static_cast<h2_client*>(self)
                             ->answers_[static_cast<std::uint32_t>(frame->hd.stream_id)];
            to.head[text_of(name, name_size)] = text_of(value, value_size);
            return 0;
        }
    );
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*,
           std::uint8_t,
           std::int32_t stream,
           const std::uint8_t* data,
           std::size_t size,
           void* self) {
            static_cast<h2_client*>(self)->answers_[static_cast<std::uint32_t>(stream)].body +=
                text_of(data, size);
            return 0;
        }
    );
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks,
        [](nghttp2_session*, std::int32_t stream, std::uint32_t code, void* self) {
            answer& to =
                static_cast<h2_client*>(self)->answers_[static_cast<std::uint32_t>(stream)];
            to.is_closed = true;
            to.code = code;
            return 0;
        }
    );
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks,
        [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
            if (frame->hd.type == NGHTTP2_GOAWAY) {
                static_cast<h2_client*>(self)->goaway_ =
                    text_of(frame->goaway.opaque_data, frame->goaway.opaque_data_len);
            }
            return 0;
        }
    );
    nghttp2_option* options = nullptr;
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session* created = nullptr;
    nghttp2_session_client_new2(&created, callbacks, this, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    native_.reset(created);
    const std::array<nghttp2_settings_entry, 1> announced{
        {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_size}}};
    nghttp2_submit_settings(created, NGHTTP2_FLAG_NONE, announced.data(), announced.size());
    nghttp2_session_set_local_window_size(created, NGHTTP2_FLAG_NONE, 0, 1 << 30);
}

std::uint32_t h2_client::request(const fields& head, bytes body, bool is_whole) {
    std::vector<nghttp2_nv> native;
    for (const auto& [name, value] : head) {
        native.push_back(field(name, value));
    }
    nghttp2_data_provider source{};
    source.source.ptr = this;
    source.read_callback = [](nghttp2_session*,
                              std::int32_t stream,
                              std::uint8_t* into,
                              std::size_t size_max,
                              std::uint32_t* flags,
                              nghttp2_data_source* from,
                              void*) -> ssize_t {
        body_state& of =
            static_cast<h2_client*>(from->ptr)->bodies_[static_cast<std::uint32_t>(stream)];
        const std::size_t size = std::min(size_max, of.rest.size());
        std::copy_n(of.rest.begin(), size, into);
        of.rest.erase(0, size);
        if (of.rest.empty() && of.is_whole) {
            *flags |= NGHTTP2_DATA_FLAG_EOF;
        } else if (size == 0) {
            return NGHTTP2_ERR_DEFERRED;
        }
        return static_cast<ssize_t>(size);
    };
    const std::int32_t stream = nghttp2_submit_request(
        native_.get(), nullptr, native.data(), native.size(), &source, nullptr
    );
    bodies_[static_cast<std::uint32_t>(stream)] = {std::move(body), is_whole};
    return static_cast<std::uint32_t>(stream);
}

std::uint32_t
h2_client::call(const std::string& path, bytes body, const fields& more, bool is_whole) {
    fields head{
        {":method", "POST"},
        {":scheme", "http"},
        {":path", path},
        {":authority", "test"},
        {"content-type", "application/grpc"},
        {"te", "trailers"}};
    head.insert(head.end(), more.begin(), more.end());
    return request(head, std::move(body), is_whole);
}

void h2_client::send(std::uint32_t stream, bytes_view body, bool is_last) {
    bodies_[stream].rest += body;
    bodies_[stream].is_whole = is_last;
    nghttp2_session_resume_data(native_.get(), static_cast<std::int32_t>(stream));
}

void h2_client::reset(std::uint32_t stream) {
    nghttp2_submit_rst_stream(
        native_.get(), NGHTTP2_FLAG_NONE, static_cast<std::int32_t>(stream), NGHTTP2_CANCEL
    );
}

void h2_client::ping() {
    nghttp2_submit_ping(native_.get(), NGHTTP2_FLAG_NONE, nullptr);
}

void h2_client::open_window(std::uint32_t stream, std::int32_t size) {
    nghttp2_submit_window_update(
        native_.get(), NGHTTP2_FLAG_NONE, static_cast<std::int32_t>(stream), size
    );
}

bytes h2_client::take_output() {
    bytes all;
    const std::uint8_t* piece = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(native_.get(), &piece)) > 0;) {
        all += text_of(piece, static_cast<std::size_t>(size));
    }
    return all;
}

void h2_client::receive(bytes_view data) {
    nghttp2_session_mem_recv(
        native_.get(), reinterpret_cast<const std::uint8_t*>(data.data()), data.size()
    );
}

void h2_pair::run() {
    while (true) {
        const bytes request = client.take_output();
        server.receive(request, now, asked);
        bytes answer;
        server.take_output(answer, std::size_t{1} << 30U);
        client.receive(answer);
        if (request.empty() && answer.empty() && !server.holds_input()) {
            return;
        }
    }
}

void h2_pair::answer(std::uint32_t stream, bytes message, std::optional<kv::error> how) {
    server.deliver({{1, stream}, std::move(message), nullptr, how}, asked);
    run();
}

} // namespace conclave::test
