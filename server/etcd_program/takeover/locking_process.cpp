#include "server/etcd_program/takeover/locking_process.hpp"

#include <fmt/format.h>

#include <csignal>
#include <fstream>
#include <sstream>
#include <string>
#include <sys/stat.h>
#include <vector>

namespace conclave::as_etcd {

namespace {

/// The process may end meanwhile, and then has no entries.
std::vector<std::filesystem::path> entries_of(pid_t process, std::string_view folder) {
    std::vector<std::filesystem::path> found;
    std::error_code failed;
    for (std::filesystem::directory_iterator at{
             fmt::format("/proc/{}/{}", process, folder), failed};
         !failed && at != decltype(at){};
         at.increment(failed)) {
        found.push_back(at->path());
    }
    return found;
}

} // namespace

/// The device in /proc/locks differs from that of stat(2) on some file systems, so the open files
/// of a candidate decide.
std::optional<pid_t> find_locking_process(const std::filesystem::path& file) {
    struct ::stat found {};

    if (::stat(file.c_str(), &found) != 0) {
        return std::nullopt;
    }
    std::ifstream locks{"/proc/locks"};
    for (std::string line;
         std::getline(locks, line);) { // "1: FLOCK ADVISORY WRITE 7 fe:00:42 0 EOF"
        std::string unused, kind, mode, inode;
        pid_t process = 0;
        std::istringstream{line} >> unused >> kind >> unused >> mode >> process >> inode;
        if (kind != "FLOCK" || mode != "WRITE" ||
            !inode.ends_with(fmt::format(":{}", found.st_ino))) {
            continue;
        }
        for (const std::filesystem::path& each : entries_of(process, "fd")) {
            if (std::error_code ignored; std::filesystem::equivalent(each, file, ignored)) {
                return process;
            }
        }
    }
    return std::nullopt;
}

frozen_process::frozen_process(pid_t id) : id_(id) {
    ::kill(id_, SIGSTOP); // `has_stopped` shows a failure
}

frozen_process::~frozen_process() {
    if (!is_killed_) {
        ::kill(id_, SIGCONT);
    }
}

bool frozen_process::has_stopped() const {
    for (const std::filesystem::path& each : entries_of(id_, "task")) {
        std::string line; // "7 (etcd) T ..."
        std::getline(std::ifstream{each / "stat"}, line);
        const std::size_t end = line.rfind(") ");
        if (end != std::string::npos && line.find_first_of("TtZX", end) != end + 2) {
            return false;
        }
    }
    return true;
}

void frozen_process::kill() {
    is_killed_ = ::kill(id_, SIGKILL) == 0;
}

} // namespace conclave::as_etcd
