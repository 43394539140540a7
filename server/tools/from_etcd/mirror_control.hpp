/// The Unix socket by which `conclaved mirror --finish` reaches the mirror that runs.
#pragma once

#include "server/system/sockets/control_socket.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace conclave::migration {

/// The value is the byte that is sent.
enum class finish_mode : char {
    stop_writes = 's',
    rehearsal = 'r', ///< etcd stays writable
};

using finish_answer = fence::control_answer;

/// The side of the mirror. It owns the folder `etcd-mirror` in the data directory, which only its
/// user can enter, and removes it at the end.
class mirror_control {
public:
    /// Precondition: this process has locked the data directory.
    /// @throws refusal
    explicit mirror_control(const std::filesystem::path& data_directory);
    ~mirror_control();
    mirror_control(const mirror_control&) = delete;
    mirror_control& operator=(const mirror_control&) = delete;

    /// The mirror keeps its temporary files here too.
    [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }

    /// Returns at once. A request whose sender has left is ignored.
    [[nodiscard]] std::optional<finish_mode> take_request();

    /// Answers the request that was taken last, if it has no answer yet.
    void answer(const finish_answer& what);

private:
    std::filesystem::path folder_;
    fence::descriptor listener_;
    std::optional<fence::control_request> request_;
};

/// Sends the request to the mirror that fills the data directory, and waits for its answer.
[[nodiscard]] finish_answer
request_finish(const std::filesystem::path& data_directory, finish_mode how);

} // namespace conclave::migration
