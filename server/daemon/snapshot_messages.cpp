#include "server/daemon/snapshot_messages.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include "conclave/log_line.hpp"

namespace conclave {

snapshot_messages::snapshot_messages(
    kv::call_id to,
    std::unique_ptr<store::checkpoint_view> of,
    tenant_id tenant,
    zxid needed,
    state_store& state
)
    : to_(to) {
    struct reading {
        std::unique_ptr<store::checkpoint_view> view;
        std::unique_ptr<archive::etcd_snapshot_writer> file{};
    };

    auto encode = [this, tenant, needed, from = std::make_shared<reading>(reading{std::move(of)})](
                      bytes& out
                  ) {
        if (!from->file) {
            from->file =
                std::make_unique<archive::etcd_snapshot_writer>(from->view->tables(), tenant);
            is_too_old_ = !from->file->has_orders_up_to(needed);
            return true;
        }
        from->file->write(out, read_size);
        from->view->tables().require_readable();
        unwritten_size_ = out.empty() ? 0 : from->file->unwritten_size(); // it measures first
        return !from->file->is_complete();
    };
    source_ = state.begin_transfer(std::move(encode), transfer::receiver::backup);
}

std::vector<kv::call_output> snapshot_messages::next() {
    try {
        const result<bool, store::store_error> more = source_->next(pending_);
        if (!more) {
            return {{to_, {}, nullptr, kv::error::too_many_requests}}; // the storage has logged why
        }
        return cut_blobs(!*more);
    } catch (const rows::corrupt_state& problem) {
        log(log_level::error, "snapshot for an etcd client failed: {}", problem.what());
        return {{to_, {}, nullptr, kv::error::corrupt}};
    }
}

std::vector<kv::call_output> snapshot_messages::cut_blobs(bool is_complete) {
    constexpr std::size_t blob_size = std::size_t{32} << 10U; // as in etcd
    std::vector<kv::call_output> messages;
    bytes_view rest = pending_;
    while (rest.size() >= (is_complete ? 1 : blob_size)) {
        const bytes_view blob = rest.substr(0, blob_size);
        rest.remove_prefix(blob.size());
        checksum_.add(blob);
        messages.push_back(
            {to_, encode_part(blob, unwritten_size_ + rest.size()), nullptr, std::nullopt}
        );
    }
    pending_.erase(0, pending_.size() - rest.size());
    if (is_complete) {
        messages.push_back({to_, encode_part(checksum_.finish(), 0), nullptr, kv::error::none});
    }
    return messages;
}

bytes snapshot_messages::encode_part(bytes_view blob, std::uint64_t remaining_size) {
    return kv::encode(kv::snapshot_response{
        {}, remaining_size, blob, {archive::etcd_storage_version}});
}

} // namespace conclave
