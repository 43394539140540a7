/// The file that `etcdctl snapshot save` gets from a server (docs/formats/etcd-snapshot.md).
///
/// It holds the data of etcd clients only. They have no right to read znodes, sessions or the
/// secret of the ensemble.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/disk/archive/bolt_writer.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::archive {

/// etcd 3.6 and later accept this version of the buckets, and earlier ones do not look for it.
inline constexpr bytes_view etcd_storage_version = "3.6.0";

/// Writes a database of etcd in parts, without the checksum at its end. It has the state after the
/// last finished order.
///
/// The file begins with its size, so the rows are read twice: the first pass only counts pages. A
/// temporary file would need room for the whole store, and a backup must work on a full disk.
///
/// Memory holds the users and roles, the unfinished orders, and a few pages. Every function may
/// throw `rows::corrupt_state`.
class etcd_snapshot_writer {
public:
    /// `from` must outlive this, and must not change.
    explicit etcd_snapshot_writer(rows::table_reader& from, tenant_id tenant = {});

    /// Reads about `size` bytes, and appends them to `out` unless this is the first pass.
    /// Precondition: it is not complete.
    void write(bytes& out, std::size_t size);

    /// False if the file lacks an order up to `needed`, because that is unfinished in the tables.
    [[nodiscard]] bool has_orders_up_to(zxid needed) const {
        return !first_unfinished_ || *first_unfinished_ > needed;
    }

    [[nodiscard]] bool is_complete() const { return file_size_ && unwritten_size() == 0; }

    /// Precondition: `write` has appended something.
    [[nodiscard]] std::uint64_t unwritten_size() const {
        return file_size_.value() - pass_->pages.page_count() * bolt_writer::page_size;
    }

private:
    /// The buckets must be written in the order of their names.
    enum class part { before_keys, keys, leases, after_leases, end };

    struct pass {
        explicit pass(bytes& out) : pages(out) {}

        bolt_writer pages;
        part next = part::before_keys;
        kv::change_place last_change;
        kv::lease_id last_lease;
    };

    void write_part(std::size_t size);
    void write_alarms();
    void write_access();
    void write_keys(std::size_t size);
    void write_leases(std::size_t size);
    void write_meta();

    rows::write_buffer whole_; ///< stays empty
    rows::write_buffer of_tenant_;
    rows::write_buffer& rows_; ///< one of the two
    const kv::state state_;
    std::optional<zxid> first_unfinished_;
    std::optional<std::uint64_t> file_size_; ///< known after the first pass
    bytes written_;
    std::optional<pass> pass_;
};

} // namespace conclave::archive
