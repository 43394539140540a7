/// A data directory that is being filled with the data of etcd clients.
#pragma once

#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/from_etcd/key_copy.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"
#include "server/tools/maintenance/founding.hpp"

#include <memory>
#include <optional>
#include <string>

namespace conclave::migration {

/// The origin of the ensemble's secret. The id of the cluster follows from the secret, and keeps
/// the directory apart from every ensemble with other data, which it could overwrite.
enum class secret_origin {
    content, ///< servers with equal data get the same one; reads all rows
    random,
    first_leader, ///< for members with names, whose ids keep clusters apart; reads no row
};

/// Every server refuses the directory until `finish`; without that the destructor empties it.
/// Memory is bounded, because rows are written to disk as they gather. Failures are thrown as
/// `refusal`.
class new_directory {
public:
    /// Locks the directory, which must hold no data of Conclave.
    explicit new_directory(const maintenance::data_place& where);

    /// Discards everything that was added.
    void clear();

    /// From now on, changes are refused if they would leave too little disk space for a running
    /// etcd.
    void keep_space_free() { keeps_space_free_ = true; }

    /// Clients may have seen later revisions than the data have, so the first leader skips them.
    void mark_as_restored() { is_restored_ = true; }

    /// Adds a row of a snapshot. Precondition: `keys` has not been called.
    void put(rows::table in, bytes_view key, bytes_view value);

    /// Valid until `clear` or `finish`.
    [[nodiscard]] key_copy& keys();

    /// Writes the rows that have gathered, so that `finish` has little to do.
    void flush();

    /// Makes the directory durable and complete, with a tree that has no znodes of clients.
    /// @param used  the first leader gets a higher epoch
    /// @return lines that describe its content; the first one continues a verb such as "imported"
    [[nodiscard]] std::string finish(secret_origin origin, epoch used = {});

private:
    void after_change();

    txnlog::posix_file_system files_;
    std::unique_ptr<maintenance::founding> founding_;
    std::unique_ptr<maintenance::checkpoint_builder> checkpoint_;
    std::optional<key_copy> keys_;
    bool keeps_space_free_ = false;
    bool is_restored_ = false;
};

} // namespace conclave::migration
