#include "server/daemon/new_member_mark.hpp"

#include "common/files/replacement.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/log_line.hpp>

#include <fcntl.h>

namespace conclave {

void new_member_mark::set() const {
    create(incomplete_name, "Take no backup from this server until it is ready");
}

void new_member_mark::set_data_met() const {
    create(met_data_name, "Do not restart this server until it is ready");
}

void new_member_mark::create(const char* name, const char* advice) const {
    const auto open_new = [](const std::string& path) {
        return ownership::open_or_create(path, O_WRONLY | O_EXCL, 0600);
    };
    files::replacement made{folder_ / name, ".next", open_new};
    if (!made.commit()) {
        log(log_level::warning,
            "cannot write {}: {}. {}",
            (folder_ / name).string(),
            made.failure().message(),
            advice);
    }
}

void new_member_mark::keep_if(bool is_new) {
    if (is_new || is_removed_) {
        return;
    }
    is_removed_ = true;
    for (const char* const name : {met_data_name, incomplete_name}) {
        std::error_code failed;
        std::filesystem::remove(folder_ / name, failed);
        is_removed_ = is_removed_ && !failed;
    }
}

} // namespace conclave
