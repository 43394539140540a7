#include "server/tools/from_etcd/mirror_control.hpp"

#include "server/tools/from_etcd/refusal.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

namespace conclave::migration {

namespace {

constexpr const char* control_folder = "etcd-mirror";

// The first byte of an answer.
constexpr char success_mark = '+';
constexpr char failure_mark = '-';

} // namespace

mirror_control::mirror_control(const std::filesystem::path& data_directory)
    : folder_(data_directory / control_folder) {
    std::filesystem::remove_all(folder_); // left by a mirror that was killed
    if (::mkdir(folder_.c_str(), S_IRWXU) != 0) {
        refuse("cannot create a socket in {}: {}", folder_.string(), std::strerror(errno));
    }
    auto bound = fence::open_local(folder_, "socket", SOCK_STREAM | SOCK_NONBLOCK, ::bind);
    if (!bound || ::listen(bound->get(), 1) != 0) {
        refuse(
            "cannot create a socket in {}: {}",
            folder_.string(),
            std::strerror(bound ? errno : bound.error().value())
        );
    }
    listener_ = *std::move(bound);
}

mirror_control::~mirror_control() {
    std::error_code ignored; // a server does not look at the folder
    std::filesystem::remove_all(folder_, ignored);
}

std::optional<finish_mode> mirror_control::take_request() {
    if (!sender_.is_open()) {
        sender_ = fence::descriptor{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    }
    pollfd state{sender_.get(), POLLIN, 0};
    if (!sender_.is_open() || ::poll(&state, 1, 0) != 1) {
        return std::nullopt;
    }
    finish_mode how{};
    if (state.revents == POLLIN && ::recv(sender_.get(), &how, 1, 0) == 1 &&
        (how == finish_mode::stop_writes || how == finish_mode::rehearsal)) {
        return how;
    }
    sender_ = fence::descriptor{};
    return std::nullopt;
}

void mirror_control::answer(const finish_answer& what) {
    if (const fence::descriptor to = std::move(sender_); to.is_open()) {
        const std::string text = what ? success_mark + *what : failure_mark + what.error();
        // If the sender has left, the output of the mirror still has the text.
        static_cast<void>(::send(to.get(), text.data(), text.size(), MSG_NOSIGNAL));
    }
}

finish_answer request_finish(const std::filesystem::path& data_directory, finish_mode how) {
    const auto socket =
        fence::open_local(data_directory / control_folder, "socket", SOCK_STREAM, ::connect);
    if (std::error_code ignored;
        !socket && std::filesystem::exists(data_directory / "conclave" / "checkpoint", ignored)) {
        return unexpected{fmt::format(
            "cannot reach a mirror in {}, which holds complete data: the mirror has finished, or "
            "the data are those of a server. conclaved doctor shows them",
            data_directory.string()
        )};
    }
    if (!socket || ::send(socket->get(), &how, 1, MSG_NOSIGNAL) != 1) {
        return unexpected{fmt::format(
            "cannot reach a mirror in {}: {}. Start conclaved mirror ENDPOINTS DATADIR first, as "
            "the same user. If it was killed, remove the folder conclave there before that",
            data_directory.string(),
            std::strerror(socket ? errno : socket.error().value())
        )};
    }
    std::string text;
    std::array<char, 4096> part{};
    for (ssize_t size = 0; (size = ::recv(socket->get(), part.data(), part.size(), 0)) > 0;) {
        text.append(part.data(), static_cast<std::size_t>(size));
    }
    if (text.starts_with(success_mark)) {
        return text.substr(1);
    }
    return unexpected{
        text.empty() ? "the mirror has ended without an answer: see its output" : text.substr(1)};
}

} // namespace conclave::migration
