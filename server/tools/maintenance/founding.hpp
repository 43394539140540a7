/// Creates a data directory that contains a given state, for an import or a restore.
#pragma once

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/zab/entry.hpp"
#include "server/disk/log/data_directory.hpp"
#include "server/tools/maintenance/data_place.hpp"

#include <conclave/result.hpp>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace conclave::maintenance {

/// Creates the folders, a new identity, the log and the checkpoint, in an order in which a crash
/// leaves a directory that every server refuses. Removes everything unless `finish` succeeds.
///
/// The caller builds the checkpoint at `checkpoint_path`, and closes it before `finish`.
class founding {
public:
    /// Locks the data directory, which must hold no data of Conclave.
    /// @return an error message if it does, or cannot be used
    [[nodiscard]] static result<std::unique_ptr<founding>, std::string>
    begin(txnlog::file_system& files, const data_place& where);

    founding(const founding&) = delete;
    founding& operator=(const founding&) = delete;
    ~founding();

    [[nodiscard]] const std::filesystem::path& checkpoint_path() const { return building_; }

    /// The history continues after `last`, in an epoch above `promised`.
    [[nodiscard]] result<void, std::string> finish(zxid last, epoch promised);

    /// A random number, for the seed of hashes.
    [[nodiscard]] static std::uint64_t draw_number();

private:
    founding(txnlog::file_system& files, txnlog::data_directory taken);

    [[nodiscard]] result<void, std::string> write_log(zxid last, epoch promised);

    txnlog::file_system& files_;
    txnlog::data_directory directory_;
    std::filesystem::path building_;
    bool is_finished_ = false;
};

/// Describes a history that begins with a state of another system. Its chain depends on `sum`, so
/// servers with different states do not take each other for equal. It has no secret yet.
[[nodiscard]] replica::history_row
imported_history(zxid last, const rows::digest& sum, std::int64_t time_ms);

} // namespace conclave::maintenance
