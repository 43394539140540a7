#include "server/system/sockets/control_socket.hpp"

#include <conclave/jute.hpp>

#include <fmt/format.h>

#include <poll.h>

namespace conclave::fence {

namespace {

constexpr const char* socket_name = "control";

void send_message(const descriptor& to, bytes_view message) {
    ::send(to.get(), message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// Returns an empty message if none arrives.
bytes receive_message(const descriptor& from, std::chrono::milliseconds timeout) {
    constexpr std::size_t size_max = std::size_t{128} << 10;
    bytes message(size_max, '\0');
    const ssize_t size =
        from.await(POLLIN, timeout) ? ::recv(from.get(), message.data(), size_max, 0) : 0;
    message.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return message;
}

} // namespace

void control_request::answer(const control_answer& what) const {
    bytes encoded;
    jute::writer{encoded}(what.has_value(), what ? *what : what.error());
    send_message(sender, encoded);
}

bool control_request::is_withdrawn() const {
    return sender.await(POLLRDHUP, {});
}

result<descriptor, std::string> listen_for_control(const std::filesystem::path& folder) {
    std::filesystem::remove(folder / socket_name);
    auto opened = open_local(folder, socket_name, SOCK_SEQPACKET, ::bind);
    if (!opened) {
        return unexpected{fmt::format(
            "cannot create a socket in {}: {}", folder.string(), opened.error().message()
        )};
    }
    ::listen(opened->get(), SOMAXCONN);
    return *std::move(opened);
}

std::optional<control_request>
take_control_request(const descriptor& listener, std::chrono::milliseconds wait) {
    if (!listener.await(POLLIN, wait)) {
        return std::nullopt;
    }
    descriptor sender{::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    bytes message = receive_message(sender, std::chrono::seconds{5});
    return control_request{std::move(message), std::move(sender)};
}

result<control_answer, std::error_code> send_control_request(
    const std::filesystem::path& folder, bytes_view message, std::chrono::milliseconds timeout
) {
    const auto process = open_local(folder, socket_name, SOCK_SEQPACKET, ::connect);
    if (!process) {
        return unexpected{process.error()};
    }
    send_message(*process, message);
    const bytes encoded = receive_message(*process, timeout);
    bool has_succeeded = false;
    bytes text;
    jute::reader in{encoded};
    in(has_succeeded, text);
    if (!in.ok()) {
        return unexpected{std::make_error_code(std::errc::no_message)};
    }
    return has_succeeded ? control_answer{text} : control_answer{unexpected{text}};
}

} // namespace conclave::fence
