/// Tells the operator what to do if the only copy of the data is damaged.
#pragma once

#include "server/configuration/configuration.hpp"

#include <fmt/format.h>

#include <string>

namespace conclave {

[[nodiscard]] inline std::string restore_advice(const configuration::settings& configured) {
    return fmt::format(
        "This server has no other copy of its data. Check the disk, and read "
        "docs/repair.md#a-damaged-checkpoint, which may save the newest writes. Then restore the "
        "newest backup: {}",
        configured.named.is_set()
            ? "run `etcdutl snapshot restore FILE --data-dir NEW` with the newest file of `etcdctl "
              "snapshot save`, and start with that directory (docs/backup.md#with-etcds-flags)"
            : fmt::format(
                  "move the folder {}/conclave away, and run `conclaved restore BACKUP CONFIG` "
                  "with the directory of `conclaved backup` (docs/backup.md#restore-everything)",
                  configured.data_directory
              )
    );
}

} // namespace conclave
