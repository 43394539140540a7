/// Keys that follow their files without a timer.
#pragma once

#include "common/certificates/reloader.hpp"
#include "server/system/tls/context.hpp"

#include <memory>
#include <mutex>
#include <utility>

namespace conclave::tls {

/// For a program that dials with a server's keys and blocking calls. Thread-safe.
class dialing_keys {
public:
    /// @throws std::runtime_error with a sentence for the operator
    dialing_keys(settings from, bool is_reloaded)
        : settings_(std::move(from))
        , reloader_(is_reloaded ? files_of(settings_) : std::vector<std::string>{}, "servers")
        , current_(std::make_shared<const context>(settings_)) {}

    /// Returns the newest usable content of the files.
    [[nodiscard]] std::shared_ptr<const context> for_next_connection() {
        const std::lock_guard lock{mutex_};
        reloader_.reload_if_changed([this] {
            current_ = std::make_shared<const context>(settings_);
        });
        return current_;
    }

private:
    const settings settings_;
    std::mutex mutex_; ///< several threads dial, and none has an event loop to post to
    reloader reloader_;
    std::shared_ptr<const context> current_;
};

} // namespace conclave::tls
