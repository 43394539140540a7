#include "test/fuzz/ports/socket_clients.hpp"

#include "test/fuzz/ports/script.hpp"

#include <conclave/assert.hpp>
#include <conclave/text.hpp>

#include <nlohmann/json.hpp>

#include <array>
#include <netinet/tcp.h>

namespace conclave::fuzz {

socket_clients::client::client(std::uint16_t port) : socket(port) {
    const int yes = 1;
    const linger reset{1, 0};
    ::setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    ::setsockopt(socket.descriptor(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

void socket_clients::play(bytes_view input) {
    for (const script_step& each : read_script(input)) {
        send(each.connects ? clients_.emplace_back(port_) : clients_.back(), each.data);
    }
}

void socket_clients::await_end() {
    for (client& each : clients_) {
        each.socket.end_sending();
        await_close(each);
    }
}

bytes socket_clients::ask(bytes_view request) {
    client asking{port_};
    send(asking, request);
    await_close(asking);
    return asking.received;
}

/// Gives up what the server does not read.
void socket_clients::send(client& from, bytes_view data) {
    ssize_t size = 0;
    do {
        size =
            ::send(from.socket.descriptor(), data.data(), data.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        const auto sent = static_cast<std::size_t>(std::max<ssize_t>(size, 0));
        data.remove_prefix(sent);
        size_ += sent;
        while (exchange()) {
        }
    } while (size > 0 && !data.empty());
}

/// @return false if nothing has come
bool socket_clients::receive(client& to) {
    std::array<char, 16'384> buffer;
    const ssize_t size = ::recv(to.socket.descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size <= 0) {
        to.is_closed = to.is_closed || size == 0 || errno != EAGAIN;
        return false;
    }
    to.received.append(buffer.data(), static_cast<std::size_t>(size));
    size_ += static_cast<std::size_t>(size);
    return true;
}

/// @return false if neither side had anything to do
bool socket_clients::exchange() {
    bool is_busy = server_.run();
    for (client& each : clients_) {
        is_busy = receive(each) || is_busy;
    }
    return is_busy;
}

/// If the server never closes it, the input fails by the time limit of the fuzzer.
void socket_clients::await_close(client& of) {
    while (receive(of) || !of.is_closed) {
        server_.wait_and_run();
    }
}

namespace {

bytes_view field_in(bytes_view head, bytes_view name) {
    const std::size_t at = head.find("\r\n" + bytes{name} + ": ");
    const bytes_view rest = at == bytes_view::npos ? "" : head.substr(at + name.size() + 4);
    return rest.substr(0, rest.find("\r\n"));
}

} // namespace

void check_http_responses(bytes_view received) {
    constexpr bytes_view version = "HTTP/1.1 ";
    while (!received.empty()) {
        const std::size_t head_size = received.find("\r\n\r\n");
        CONCLAVE_ASSERT(received.starts_with(version));
        if (head_size == bytes_view::npos) {
            return;
        }
        const bytes_view head = received.substr(0, head_size);
        received.remove_prefix(head_size + 4);
        CONCLAVE_ASSERT(!head.substr(0, head.find("\r\n")).ends_with(" Unknown"));
        if (received.starts_with(version)) {
            continue; // it has no body, or answers HEAD
        }
        const auto size = text::to_number<std::size_t>(field_in(head, "Content-Length"));
        if (!size || *size > received.size()) {
            return;
        }
        if (const bytes_view type = field_in(head, "Content-Type"); type.ends_with("json")) {
            const auto body = nlohmann::json::parse(received.substr(0, *size));
            CONCLAVE_ASSERT(type != "application/problem+json" || !body.at("detail").empty());
        }
        received.remove_prefix(*size);
    }
}

} // namespace conclave::fuzz
