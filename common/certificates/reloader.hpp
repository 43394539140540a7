/// Decides when TLS files are read again.
#pragma once

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::tls {

/// Notices changes of a set of files, and logs the outcome of each reload. Construct it before the
/// files are first read, so that it notices a change during that read. Not thread-safe.
class reloader {
public:
    /// Empty file names are ignored. `user` names the listener or the client in log lines.
    reloader(std::vector<std::string> files, std::string user);

    /// Returns true if the files have not changed since the previous call.
    [[nodiscard]] bool have_files_settled();

    /// Calls `load` if the files have changed since it last succeeded. `load` must either replace
    /// all material, or throw `std::runtime_error` and keep the keys. A failure is logged once for
    /// each state of the files, but retried, because its cause may be a lack of descriptors.
    void reload_if_changed(function_ref<void()> load);

    /// True from a failed reload until the next successful one.
    [[nodiscard]] bool has_failed() const { return !rejected_.empty(); }

private:
    /// All zeros for a missing file.
    struct file_state {
        std::uint64_t device{};
        std::uint64_t inode{};
        std::int64_t size{};
        std::int64_t changed_ns{};
        bool is_pipe = false;

        friend bool operator==(const file_state&, const file_state&) = default;
    };

    [[nodiscard]] std::vector<file_state> read_states() const;

    std::vector<std::string> files_;
    std::string user_;
    std::vector<file_state> loaded_;
    std::vector<file_state> seen_;
    std::vector<file_state> rejected_;
};

} // namespace conclave::tls
