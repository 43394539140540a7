#include "client/shell/ignored_signals.hpp"

#include <csignal>

namespace conclave::shell {

namespace {

sigset_t ignored_at_start{};

} // namespace

void note_ignored_signals() {
    for (int number = 1; number < NSIG; ++number) {
        struct sigaction action {};

        if (sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) {
            sigaddset(&ignored_at_start, number);
        }
    }
    std::signal(SIGCHLD, SIG_DFL); // Otherwise the kernel would discard the exit codes of children.
}

bool was_ignored_at_start(int signal) {
    return sigismember(&ignored_at_start, signal) == 1;
}

void restore_ignored_signals() {
    for (int number = 1; number < NSIG; ++number) {
        if (was_ignored_at_start(number)) {
            std::signal(number, SIG_IGN);
        }
    }
}

} // namespace conclave::shell
