#include "server/tools/from_etcd/mirror_control.hpp"

#include "server/tools/from_etcd/refusal.hpp"

#include <cerrno>
#include <cstring>
#include <sys/stat.h>

namespace conclave::migration {

namespace {

constexpr const char* control_folder = "etcd-mirror";

} // namespace

mirror_control::mirror_control(const std::filesystem::path& data_directory)
    : folder_(data_directory / control_folder) {
    std::filesystem::remove_all(folder_); // left by a mirror that was killed
    if (::mkdir(folder_.c_str(), S_IRWXU) != 0) {
        refuse("cannot create a socket in {}: {}", folder_.string(), std::strerror(errno));
    }
    auto bound = fence::listen_for_control(folder_);
    if (!bound) {
        refuse("{}", bound.error());
    }
    listener_ = *std::move(bound);
}

mirror_control::~mirror_control() {
    std::error_code ignored; // a server does not look at the folder
    std::filesystem::remove_all(folder_, ignored);
}

std::optional<finish_mode> mirror_control::take_request() {
    if (!request_) {
        request_ = fence::take_control_request(listener_, {});
    }
    for (const finish_mode how : {finish_mode::stop_writes, finish_mode::rehearsal}) {
        if (request_ && !request_->is_withdrawn() &&
            request_->message == bytes{static_cast<char>(how)}) {
            return how;
        }
    }
    request_.reset();
    return std::nullopt;
}

void mirror_control::answer(const finish_answer& what) {
    if (const auto waiting = std::exchange(request_, std::nullopt)) {
        waiting->answer(what);
    }
}

finish_answer request_finish(const std::filesystem::path& data_directory, finish_mode how) {
    const auto answered = fence::send_control_request(
        data_directory / control_folder, bytes{static_cast<char>(how)}, std::chrono::hours{24}
    );
    if (answered) {
        return *answered;
    }
    if (answered.error() == std::errc::no_message) {
        return unexpected{std::string{"the mirror has ended without an answer: see its output"}};
    }
    if (std::error_code ignored;
        std::filesystem::exists(data_directory / "conclave" / "checkpoint", ignored)) {
        return unexpected{fmt::format(
            "cannot reach a mirror in {}, which holds complete data: the mirror has finished, or "
            "the data are those of a server. conclaved doctor shows them",
            data_directory.string()
        )};
    }
    return unexpected{fmt::format(
        "cannot reach a mirror in {}: {}. Start conclaved mirror ENDPOINTS DATADIR first, as the "
        "same user. If it was killed, remove the folder conclave there before that",
        data_directory.string(),
        answered.error().message()
    )};
}

} // namespace conclave::migration
