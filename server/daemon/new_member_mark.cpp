#include "server/daemon/new_member_mark.hpp"

#include "common/files/replacement.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/log_line.hpp>

#include <fcntl.h>

namespace conclave {

new_member_mark::new_member_mark(const std::filesystem::path& data_directory)
    : file_(data_directory / "conclave" / "incomplete"), is_set_(std::filesystem::exists(file_)) {}

void new_member_mark::set() {
    const auto create = [](const std::string& path) {
        return ownership::open_or_create(path, O_WRONLY | O_EXCL, 0600);
    };
    files::replacement made{file_, ".next", create};
    is_set_ = true;
    if (!made.commit()) {
        log(log_level::warning,
            "cannot write {}: {}. Take no backup from this server until it is ready",
            file_.string(),
            made.failure().message());
    }
}

void new_member_mark::keep_if(bool is_new) {
    if (is_set_ && !is_new) {
        std::error_code failed;
        std::filesystem::remove(file_, failed);
        is_set_ = static_cast<bool>(failed);
    }
}

} // namespace conclave
