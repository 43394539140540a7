/// Shows on a terminal how far a command is.
#pragma once

#include <thread>

namespace conclave {

/// Catches the signals by which a user stops the command: the first one ends it in good order
/// (`maintenance::progress`), a later one at once.
void catch_stop_signals();

/// Rewrites one line on standard error while it lives, and removes the line at its end. Without a
/// terminal it does nothing. Also calls `catch_stop_signals`.
class progress_display {
public:
    progress_display();

private:
    std::jthread thread_;
};

} // namespace conclave
