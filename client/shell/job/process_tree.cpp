#include "client/shell/job/process_tree.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace conclave::shell {

namespace {

/// Returns 0 if the process is gone.
pid_t parent_of_process(pid_t id) {
    std::ifstream file{fmt::format("/proc/{}/stat", id)};
    std::string line;
    std::getline(file, line, '\0');
    // The name of the program, in parentheses, may contain any character.
    std::istringstream fields{line.substr(line.rfind(')') + 1)};
    char state = 0;
    pid_t parent = 0;
    fields >> state >> parent;
    return parent;
}

/// The /proc of another PID namespace would name the wrong processes.
bool is_own_proc() {
    std::error_code failed;
    return std::filesystem::read_symlink("/proc/self", failed) == std::to_string(getpid());
}

} // namespace

std::vector<process> descendants(const std::set<pid_t>& excluded) {
    namespace fs = std::filesystem;
    std::error_code failed;
    if (!is_own_proc()) {
        return {};
    }
    std::multimap<pid_t, pid_t> children;
    for (fs::directory_iterator entry{"/proc", failed};
         !failed && entry != fs::directory_iterator{};
         entry.increment(failed)) {
        const auto id = text::to_number<pid_t>(entry->path().filename().native());
        if (id && *id != getpid() && !excluded.contains(*id)) {
            children.emplace(parent_of_process(*id), *id);
        }
    }
    std::vector<process> found{{getpid(), 0}};
    for (std::size_t index = 0; index < found.size(); ++index) {
        const auto [first, last] = children.equal_range(found[index].id);
        for (auto each = first; each != last; ++each) {
            found.push_back({each->second, each->first});
        }
    }
    found.erase(found.begin());
    return found;
}

std::string_view obstacle_to_supervision() {
    if (!is_own_proc()) {
        return "/proc is missing or belongs to another PID namespace; mount this namespace's own, "
               "as `unshare --mount-proc` does";
    }
    // hidepid conceals each process that cannot be traced, such as ssh-agent or a setuid program.
    // Groups and capabilities lift it, so a trial is more reliable than the mount options.
    const pid_t self = getpid();
    const pid_t probe = fork();
    if (probe == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() == self) {
            raise(SIGSTOP);
        }
        _exit(EXIT_SUCCESS);
    }
    if (probe < 0) {
        return "no process can be created; check the limits on processes and memory";
    }
    while (waitpid(probe, nullptr, WUNTRACED) < 0 && errno == EINTR) {
    }
    const bool is_visible = parent_of_process(probe) == self;
    kill(probe, SIGKILL);
    while (waitpid(probe, nullptr, 0) < 0 && errno == EINTR) {
    }
    return is_visible ? ""
                      : "/proc is mounted with hidepid; add this user to the group in its option "
                        "gid=, or set ProtectProc=default in the systemd unit";
}

bool ignores_hangup(pid_t id) {
    std::ifstream file{fmt::format("/proc/{}/status", id)};
    constexpr std::string_view label = "SigIgn:";
    for (std::string line; std::getline(file, line);) {
        if (line.starts_with(label)) {
            std::uint64_t ignored = 0;
            std::istringstream{line.substr(label.size())} >> std::hex >> ignored;
            return (ignored & (std::uint64_t{1} << (SIGHUP - 1))) != 0;
        }
    }
    return false;
}

int exit_code_of_status(int status) {
    constexpr int signal_base = 128;
    return WIFEXITED(status) ? WEXITSTATUS(status) : signal_base + WTERMSIG(status);
}

} // namespace conclave::shell
