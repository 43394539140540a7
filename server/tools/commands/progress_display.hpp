/// Shows on a terminal how far a command is.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

namespace conclave {

/// Catches the signals by which a user stops the command: the first one ends it in good order
/// (`maintenance::progress`), the second one at once.
void catch_stop_signals();

/// Rewrites one line on standard error while it lives, and removes the line at its end. Without a
/// terminal it does nothing. Also calls `catch_stop_signals`.
class progress_display {
public:
    progress_display();
    ~progress_display();
    progress_display(const progress_display&) = delete;
    progress_display& operator=(const progress_display&) = delete;

private:
    void run();

    std::mutex mutex_;
    std::condition_variable ended_;
    bool is_over_ = false;
    std::thread thread_;
};

} // namespace conclave
