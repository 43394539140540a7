#include "server/tools/commands/cluster/programs.hpp"

#include "server/tools/maintenance/refusal.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace conclave::cluster {

int run_program(std::vector<std::string> words) {
    std::vector<char*> pointers;
    pointers.reserve(words.size() + 1);
    for (std::string& each : words) {
        pointers.push_back(each.data());
    }
    pointers.push_back(nullptr);
    std::fflush(stdout);
    pid_t child = 0;
    if (const int why =
            ::posix_spawnp(&child, pointers[0], nullptr, nullptr, pointers.data(), environ)) {
        maintenance::refuse("cannot run {}: {}", words[0], std::strerror(why));
    }
    int status = 0;
    while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

void systemctl(std::vector<std::string> words) {
    words.insert(words.begin(), "systemctl");
    if (run_program(words) != 0) {
        maintenance::refuse(
            "{} has failed: correct the cause, and repeat the installation", fmt::join(words, " ")
        );
    }
}

} // namespace conclave::cluster
