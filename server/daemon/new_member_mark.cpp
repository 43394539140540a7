#include "server/daemon/new_member_mark.hpp"

#include "common/files/replacement.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/log_line.hpp>

#include <fcntl.h>
#include <stdexcept>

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

void new_member_mark::remove() const {
    for (const char* const name : {met_data_name, incomplete_name}) {
        std::error_code failed;
        std::filesystem::remove(folder_ / name, failed);
        if (failed) {
            throw std::runtime_error{fmt::format(
                "cannot remove {}: {}. The server tries again; check the disk",
                (folder_ / name).string(),
                failed.message()
            )};
        }
    }
}

} // namespace conclave
