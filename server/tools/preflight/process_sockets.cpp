#include "server/tools/preflight/process_sockets.hpp"

#include "server/tools/preflight/process.hpp"

#include <conclave/text.hpp>

#include <map>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace conclave::preflight {

std::optional<std::vector<open_listener>> listeners_of(pid_t process) {
    std::map<std::uint64_t, int> numbers;
    bool is_visible = false;
    for (const std::filesystem::path& each : entries_of(process, "fd")) {
        if (struct ::stat found{}; ::stat(each.c_str(), &found) == 0) {
            is_visible = true;
            if (S_ISSOCK(found.st_mode)) {
                numbers[found.st_ino] = text::to_number<int>(each.filename().native()).value_or(-1);
            }
        }
    }
    if (!is_visible) {
        return std::nullopt;
    }
    std::vector<open_listener> owned;
    for (const tcp_socket& each : sockets_in_network_of(process)) {
        if (const auto found = numbers.find(each.inode);
            each.is_listening && found != numbers.end()) {
            owned.push_back({each.local, each.inode, found->second});
        }
    }
    return owned;
}

fence::descriptor copy_descriptor(pid_t process, int number) {
    // The oldest glibc that the archive supports has no functions for these system calls.
    const fence::descriptor handle{static_cast<int>(::syscall(SYS_pidfd_open, process, 0))};
    return fence::descriptor{static_cast<int>(::syscall(SYS_pidfd_getfd, handle.get(), number, 0))};
}

bool accepts(const std::string& host, const std::string& reached) {
    if (host == "0.0.0.0") {
        return reached.find(':') == std::string::npos;
    }
    return host == "::" || fence::is_same_endpoint({host, 0}, {reached, 0});
}

} // namespace conclave::preflight
