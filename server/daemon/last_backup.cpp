#include "server/daemon/last_backup.hpp"

#include "common/files/replacement.hpp"
#include "server/daemon/wall_clock.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/log_line.hpp>

#include <fcntl.h>
#include <fstream>

namespace conclave {

last_backup::last_backup(const std::filesystem::path& data_directory)
    : file_(data_directory / "last-backup") {
    std::ifstream in{file_};
    if (std::int64_t stored_s = 0; in >> stored_s) {
        time_s_ = stored_s;
    }
}

void last_backup::record() {
    const std::lock_guard lock{writing_};
    time_s_ = wall_clock_ms() / 1000;
    const auto create = [](const std::string& path) {
        return ownership::open_or_create(path, O_WRONLY | O_EXCL, 0600);
    };
    files::replacement made{file_, ".next", create};
    made.write(fmt::format("{}\n", time_s_.load()));
    if (!made.commit()) {
        log(log_level::warning,
            "cannot write {}: {}. The backup is not affected, but the metrics will omit it after a "
            "restart; check the free space and the permissions of that directory",
            file_.string(),
            made.failure().message());
    }
}

void last_backup::forget() {
    time_s_ = 0;
    std::error_code ignored; // the next backup replaces the file
    std::filesystem::remove(file_, ignored);
}

std::optional<std::int64_t> last_backup::time_s() const {
    const std::int64_t known_s = time_s_;
    return known_s > 0 ? std::optional{known_s} : std::nullopt;
}

} // namespace conclave
