/// A history that a test writes, with the checkpoint and the backups that a server would make of
/// it.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/tools/maintenance/backup_directory.hpp"
#include "server/tools/maintenance/history_replay.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace conclave::test {

/// One server that applies every entry at once.
class written_history {
public:
    /// Its checkpoint is built in `directory`, which must not exist.
    explicit written_history(std::filesystem::path directory);

    zxid create_node(bytes_view path);

    /// A write of an etcd client. `request` is its message.
    template <class Request>
    zxid order(kv::method what, const Request& request) {
        return order(what, bytes_view{kv::encode(request)});
    }

    zxid order(kv::method what, bytes_view request);

    [[nodiscard]] const core::applied_state& state() const { return replay_->state(); }

    /// Writes the checkpoint and closes it.
    void save();

    /// Precondition of both: `save`. Adds what `conclaved backup` would fetch.
    void back_up_whole(maintenance::backup_directory& to);
    void back_up_changes(maintenance::backup_directory& to);

private:
    zxid append(zab::entry_kind kind, bytes body);
    void open();

    std::filesystem::path directory_;
    std::unique_ptr<maintenance::checkpoint_builder> checkpoint_;
    std::unique_ptr<maintenance::history_replay> replay_;
    std::vector<zab::entry> entries_;
    int file_count_ = 0;
};

} // namespace conclave::test
