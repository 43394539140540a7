#include "server/daemon/takeover_guard.hpp"

#include "server/core/zab/entry.hpp"

#include <fmt/format.h>

namespace conclave {

std::string takeover_source_text(const configuration::takeover_options& options) {
    std::string text = options.files;
    for (const auto* addresses : {&options.from, &options.quorum}) {
        for (const endpoint& each : *addresses) {
            text += (text.empty() ? "" : ",") + to_string(each);
        }
    }
    return text;
}

bool may_continue_copy(const zab::base_state& snapshot, zxid copy) {
    if (snapshot.epochs.empty()) {
        return true;
    }
    const zxid origin = snapshot.epochs.front().at;
    return origin >= copy && origin.in_epoch() == copy.in_epoch();
}

std::string foreign_leader_text(const fence::takeover_folder& folder, zxid copy) {
    return fmt::format(
        "this server has every write of ZooKeeper up to zxid 0x{:x}, but its leader belongs to an "
        "ensemble with other data, or to one that has had too many elections to show that it "
        "began with this data. If that ensemble is left from a rehearsal, stop the other servers, "
        "remove the folders conclave and takeover from their dataDir, and start them after this "
        "one, without the takeover.* settings. To discard the copy instead, remove {}",
        copy.value,
        folder.server_data().string()
    );
}

} // namespace conclave
