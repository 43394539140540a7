#include "common/certificates/reloader.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <sys/stat.h>
#include <utility>

namespace conclave::tls {

reloader::reloader(std::vector<std::string> files, std::string user)
    : files_(std::move(files)), user_(std::move(user)), loaded_(read_states()), seen_(loaded_) {}

std::vector<reloader::file_state> reloader::read_states() const {
    constexpr std::int64_t ns_per_s = 1'000'000'000;
    std::vector<file_state> all;
    all.reserve(files_.size());
    for (const std::string& each : files_) {
        struct ::stat found {};

        file_state& state = all.emplace_back();
        if (::stat(each.c_str(), &found) == 0) {
            // Unlike the modification time, the change time also reveals `cp -p`.
            const std::int64_t changed_ns = found.st_ctim.tv_sec * ns_per_s + found.st_ctim.tv_nsec;
            state = {
                found.st_dev, found.st_ino, found.st_size, changed_ns, S_ISFIFO(found.st_mode)};
        }
    }
    return all;
}

bool reloader::have_files_settled() {
    const std::vector<file_state> before = std::exchange(seen_, read_states());
    return before == seen_;
}

void reloader::reload_if_changed(function_ref<void()> load) {
    const std::vector<file_state> now = read_states();
    // A pipe can be read only once, and opening it again may block.
    if (now == loaded_ || std::any_of(now.begin(), now.end(), std::mem_fn(&file_state::is_pipe))) {
        return;
    }
    try {
        load();
        loaded_ = now;
        rejected_.clear();
        log(log_level::info, "TLS keys read again for={}", user_);
    } catch (const std::runtime_error& why) {
        loaded_.clear(); // a link that is turned back to the old files ends the failure too
        if (std::exchange(rejected_, now) != now) {
            log(log_level::error,
                "TLS keys not read again for={} reason=\"{}\"; the previous keys stay in use",
                user_,
                why.what());
        }
    }
}

} // namespace conclave::tls
