#include "server/daemon/snapshot_messages.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include "conclave/log_line.hpp"

namespace conclave {

snapshot_messages::snapshot_messages(kv::call_id to, std::unique_ptr<store::checkpoint_view> of)
    : to_(to), view_(std::move(of)), measuring_(view_->tables()), sending_(view_->tables()) {}

std::vector<kv::call_output> snapshot_messages::next() {
    try {
        view_->trim();
        if (!measuring_.is_complete()) {
            measuring_.write(pending_, read_size);
            pending_.clear();
            return {};
        }
        sending_.write(pending_, read_size);
        return cut_blobs();
    } catch (const rows::corrupt_state& problem) {
        log(log_level::error, "snapshot for an etcd client failed: {}", problem.what());
        return {{to_, {}, nullptr, kv::error::corrupt}};
    }
}

std::vector<kv::call_output> snapshot_messages::cut_blobs() {
    constexpr std::size_t blob_size = std::size_t{32} << 10U; // as in etcd
    const std::uint64_t unread_size = measuring_.written_size() - sending_.written_size();
    std::vector<kv::call_output> messages;
    bytes_view rest = pending_;
    while (rest.size() >= (sending_.is_complete() ? 1 : blob_size)) {
        const bytes_view blob = rest.substr(0, blob_size);
        rest.remove_prefix(blob.size());
        checksum_.add(blob);
        const kv::snapshot_response part{{}, unread_size + rest.size(), blob};
        messages.push_back({to_, kv::encode(part), nullptr, std::nullopt});
    }
    pending_.erase(0, pending_.size() - rest.size());
    if (sending_.is_complete()) {
        const bytes hash = checksum_.finish();
        messages.push_back(
            {to_, kv::encode(kv::snapshot_response{{}, 0, hash}), nullptr, kv::error::none}
        );
    }
    return messages;
}

} // namespace conclave
