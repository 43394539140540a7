#include "server/tools/from_zookeeper/takeover/control_socket.hpp"

#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <poll.h>
#include <sys/socket.h>

namespace conclave::takeover {

namespace {

using namespace std::chrono_literals;

constexpr bytes_view status_request = "status";

result<fence::descriptor, std::error_code>
open_control(const fence::takeover_folder& folder, int (*use)(int, const sockaddr*, socklen_t)) {
    return fence::open_local(folder.path(), "control", SOCK_SEQPACKET, use);
}

/// An error is dropped: the other side has ended then, or notices that no message arrives.
void send_message(const fence::descriptor& to, bytes_view message) {
    ::send(to.get(), message.data(), message.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// Returns an empty message if none arrives.
bytes receive_message(const fence::descriptor& from, std::chrono::milliseconds timeout) {
    constexpr std::size_t size_max = std::size_t{128} << 10;
    bytes message(size_max, '\0');
    const ssize_t size =
        from.await(POLLIN, timeout) ? ::recv(from.get(), message.data(), size_max, 0) : 0;
    message.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return message;
}

bytes encode_order(const finish_order& order) {
    const auto whole = [](const std::string& path) { // the follower has another working directory
        return path.empty() ? path : std::filesystem::absolute(path).string();
    };
    bytes message;
    jute::writer{message}(order.is_forced);
    for (const maintenance::data_place& each : order.old_data) {
        jute::writer{message}(whole(each.data_directory), whole(each.log_directory));
    }
    return message;
}

std::optional<finish_order> decode_order(bytes_view message) {
    finish_order order;
    jute::reader in{message};
    in(order.is_forced);
    while (!in.rest().empty()) {
        maintenance::data_place& next = order.old_data.emplace_back();
        in(next.data_directory, next.log_directory);
    }
    return in.ok() ? std::optional{order} : std::nullopt;
}

bool is_switched(const fence::takeover_folder& folder) {
    const auto record = folder.read_record();
    return record && !record->is_switched_back;
}

} // namespace

void finish_request::answer(const result<std::string, std::string>& outcome) const {
    bytes message;
    jute::writer{message}(outcome.has_value(), outcome ? *outcome : outcome.error());
    send_message(command, message);
}

bool finish_request::is_withdrawn() const {
    return command.await(POLLRDHUP, 0ms);
}

std::jthread serve_commands(
    const fence::takeover_folder& folder,
    std::function<status()> current,
    std::function<void(finish_request)> on_finish
) {
    std::filesystem::remove(folder.path() / "control");
    auto opened = open_control(folder, ::bind);
    if (!opened) {
        refuse(
            "cannot create a socket in {}: {}", folder.path().string(), opened.error().message()
        );
    }
    ::listen(opened->get(), SOMAXCONN);
    return std::jthread{[listener = std::move(*opened),
                         current = std::move(current),
                         on_finish = std::move(on_finish)](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            if (!listener.await(POLLIN, 100ms)) {
                continue;
            }
            fence::descriptor command{::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)};
            const bytes message = receive_message(command, 5s);
            if (message == status_request) {
                send_message(command, to_json_text(current()));
            } else if (auto order = decode_order(message)) {
                on_finish({std::move(*order), std::move(command)});
            }
        }
    }};
}

result<status, std::string> read_status(const fence::takeover_folder& folder) {
    const auto follower = open_control(folder, ::connect);
    if (follower) {
        send_message(*follower, status_request);
        if (auto answer = parse_status(receive_message(*follower, 10s))) {
            return std::move(*answer);
        }
    }
    if (is_switched(folder)) {
        status finished = finished_status();
        if (folder.read_record()->ending == fence::takeover_ending::rehearsal) {
            finished.objections.emplace_back(rehearsal_text);
        }
        return finished;
    }
    const bool is_denied = !follower && follower.error() == std::errc::permission_denied;
    return unexpected{fmt::format(
        "{}: {}",
        folder.data_directory.string(),
        is_denied ? "permission denied; run this command as the owner of the directory"
                  : "no process follows ZooKeeper there; start conclaved follow, or a server with "
                    "takeover.from"
    )};
}

std::string finish(const follower_settings& settings, const finish_order& order) {
    const auto follower = open_control(settings.folder, ::connect);
    if (follower) {
        send_message(*follower, encode_order(order));
        const bytes message = receive_message(*follower, 1h);
        bool has_finished = false;
        bytes text;
        jute::reader in{message};
        in(has_finished, text);
        if (in.ok()) {
            return has_finished ? text : throw refusal{text};
        }
    }
    if (is_switched(settings.folder) && !order.old_data.empty()) {
        refuse(
            "--old-data was not read, because the takeover in {} is finished already. If it was "
            "finished with the wrong logs and no new server has served, empty the data directories "
            "of all new servers, and use conclaved import with the newest old directory",
            settings.folder.data_directory.string()
        );
    }
    if (is_switched(settings.folder)) {
        return "the takeover is finished already";
    }
    if (follower) {
        refuse("the follower did not finish; its output says why");
    }
    return finish_idle_copy(settings, order);
}

} // namespace conclave::takeover
