/// Ends a stopping process whose disk does not answer.
#pragma once

#include <chrono>
#include <future>

namespace conclave {

/// A thread that hangs in a system call cannot be joined. So the process exits unless this object
/// is destroyed in time. That is as safe as a crash, because all acknowledged writes are in the
/// log.
class stop_deadline {
public:
    explicit stop_deadline(std::chrono::seconds limit);

    ~stop_deadline() { met_.set_value(); }

    stop_deadline(const stop_deadline&) = delete;
    stop_deadline& operator=(const stop_deadline&) = delete;

private:
    std::promise<void> met_;
    std::future<void> watching_;
};

} // namespace conclave
