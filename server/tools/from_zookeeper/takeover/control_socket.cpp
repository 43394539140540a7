#include "server/tools/from_zookeeper/takeover/control_socket.hpp"

#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

namespace conclave::takeover {

namespace {

using namespace std::chrono_literals;

constexpr bytes_view status_request = "status";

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

std::jthread serve_commands(
    const fence::takeover_folder& folder,
    std::function<status()> current,
    std::function<void(finish_request)> on_finish
) {
    auto opened = fence::listen_for_control(folder.path());
    if (!opened) {
        refuse("{}", opened.error());
    }
    return std::jthread{[listener = std::move(*opened),
                         current = std::move(current),
                         on_finish = std::move(on_finish)](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            auto request = fence::take_control_request(listener, 100ms);
            if (request && request->message == status_request) {
                request->answer(to_json_text(current()));
            } else if (auto order = request ? decode_order(request->message) : std::nullopt) {
                on_finish({*std::move(request), *std::move(order)});
            }
        }
    }};
}

result<status, std::string> read_status(const fence::takeover_folder& folder) {
    const auto follower = fence::send_control_request(folder.path(), status_request, 10s);
    if (auto answer = follower && *follower ? parse_status(**follower) : std::nullopt) {
        return *std::move(answer);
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
    const auto follower =
        fence::send_control_request(settings.folder.path(), encode_order(order), 1h);
    if (follower) {
        return *follower ? **follower : throw refusal{follower->error()};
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
    if (follower.error() == std::errc::no_message) {
        refuse("the follower did not finish; its output says why");
    }
    return finish_idle_copy(settings, order);
}

} // namespace conclave::takeover
