/// The replicated state is kept in ordered tables of bytes. The tree and the sessions put their
/// rows here; the checkpoint (server/disk/store, LMDB) keeps them on disk, tests keep them in a
/// map. Another state machine adds its own tables.
#pragma once

#include "server/core/rows/disk_turn.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <limits>
#include <optional>
#include <span>

#include "conclave/function_ref.hpp"
#include "conclave/types.hpp"

namespace conclave::rows {

/// Key formats: docs/formats/checkpoint.md. Keys are at most `table_key_size_max` octets.
enum class table : std::uint8_t {
    meta,      ///< name -> value: applied zxid, digest, counters, secret
    node,      ///< keyed hash of the parent's path + name -> node record
    session,   ///< session id -> timeout
    ephemeral, ///< session id + path hash -> path
    expiring,  ///< path hash -> path: container and TTL nodes, which the reaper looks at
    // Of the keys of etcd clients. They are empty until the first write of such a client.
    kv_key,      ///< key -> its newest change
    kv_event,    ///< revision + number in it -> what changed
    kv_lease,    ///< lease id -> time to live
    kv_attached, ///< lease id + key -> nothing
    kv_meta,     ///< name -> value: revision, counters, digest, members
    kv_access,   ///< kind + name -> user or role
    // Of all tenants but `default`; see tenant_keys.hpp. They are empty until the first is created.
    tenant,       ///< the list of tenants, and their rows of all other tables
    tenant_node,  ///< their rows of `node`
    tenant_key,   ///< their rows of `kv_key`
    tenant_event, ///< their rows of `kv_event`
};

enum class table_owner : std::uint8_t { shared, zookeeper, etcd, tenants };

struct table_facts {
    table which{};
    bytes_view name; ///< in messages and in the checkpoint
    /// The first format that has rows in the table. A checkpoint has the format of its newest table
    /// that was ever written to, so that earlier versions of this program can read it until then.
    std::int32_t format{};
    table_owner owner{};
    table of_tenants = table::tenant; ///< holds these rows for all tenants but `default`
};

/// One row for each table, in the order of their numbers. All other lists follow from this one.
inline constexpr std::array table_list{
    table_facts{table::meta, "meta", 1, table_owner::shared},
    table_facts{table::node, "node", 1, table_owner::zookeeper, table::tenant_node},
    table_facts{table::session, "session", 1, table_owner::zookeeper},
    table_facts{table::ephemeral, "ephemeral", 1, table_owner::zookeeper},
    table_facts{table::expiring, "expiring", 1, table_owner::zookeeper},
    table_facts{table::kv_key, "kv_key", 2, table_owner::etcd, table::tenant_key},
    table_facts{table::kv_event, "kv_event", 2, table_owner::etcd, table::tenant_event},
    table_facts{table::kv_lease, "kv_lease", 2, table_owner::etcd},
    table_facts{table::kv_attached, "kv_attached", 2, table_owner::etcd},
    table_facts{table::kv_meta, "kv_meta", 2, table_owner::etcd},
    table_facts{table::kv_access, "kv_access", 3, table_owner::etcd},
    table_facts{table::tenant, "tenant", 5, table_owner::tenants},
    table_facts{table::tenant_node, "tenant_node", 5, table_owner::tenants},
    table_facts{table::tenant_key, "tenant_key", 5, table_owner::tenants},
    table_facts{table::tenant_event, "tenant_event", 5, table_owner::tenants},
};

inline constexpr std::size_t table_count = table_list.size();

inline constexpr std::array<table, table_count> all_tables = [] {
    std::array<table, table_count> numbers{};
    for (std::size_t index = 0; index < table_count; ++index) {
        numbers[index] = static_cast<table>(index);
    }
    return numbers;
}();

static_assert(std::ranges::equal(table_list, all_tables, {}, &table_facts::which));

[[nodiscard]] constexpr const table_facts& facts_of(table which) {
    return table_list.at(static_cast<std::size_t>(which));
}

/// True for the tables whose rows are znodes or keys, which clients update in any order.
[[nodiscard]] constexpr bool holds_values(table which) {
    return which == table::node || which == table::kv_key || which == table::tenant_node ||
           which == table::tenant_key;
}

/// True for the tables with the history of keys, which grows at its end.
[[nodiscard]] constexpr bool holds_history(table which) {
    return which == table::kv_event || which == table::tenant_event;
}

/// The newest format of a checkpoint.
inline constexpr std::int32_t format_max =
    std::ranges::max(table_list, {}, &table_facts::format).format;

/// LMDB's limit as Debian builds it.
inline constexpr std::size_t table_key_size_max = 511;

/// So many keys can be prefetched at once.
inline constexpr std::size_t prefetch_count_max = 16;

/// The part of a value that is brought into memory and verified. Its size comes with each.
enum class value_part : std::uint8_t { whole, first_page, none };

/// One bit for each key of a prefetch.
using key_marks = std::bitset<prefetch_count_max>;

/// The rows that a scan reads next.
struct scan_part {
    bytes_view from;
    bytes_view end; ///< it stops at the first row that is not before this key; empty: at none
    value_part wanted = value_part::whole;
};

/// A consistent, read-only view of the tables at one zxid. Port: implemented by the checkpoint
/// store and by tests. Core thread only. Returned views stay valid until `refresh`. Its functions
/// throw `corrupt_state` if a byte that decides their result is damaged.
class table_reader {
public:
    virtual ~table_reader() = default;

    [[nodiscard]] virtual std::optional<bytes_view> get(table in, bytes_view key) const = 0;

    /// Visits rows whose key starts with `prefix`, in ascending key order, until the visitor
    /// returns false.
    virtual void scan(
        table in, bytes_view prefix, function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const = 0;

    /// `scan` of the rows whose key is not before `from`. This one passes the others over; override
    /// it where a seek is cheaper.
    virtual void scan_from(
        table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const {
        scan(in, prefix, [&](bytes_view key, bytes_view value) {
            return key < from || visit(key, value);
        });
    }

    /// `get` for a caller that reads only the `wanted` part of the value.
    [[nodiscard]] virtual std::optional<bytes_view>
    get_part(table in, bytes_view key, value_part /*wanted*/) const {
        return get(in, key);
    }

    /// `scan_from` for a visitor that reads only the `wanted` part of the values.
    virtual void scan_parts(
        table in,
        bytes_view prefix,
        bytes_view from,
        value_part /*wanted*/,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const {
        from.empty() ? scan(in, prefix, visit) : scan_from(in, prefix, from, visit);
    }

    /// A view reads as zeros if the disk fails after it was returned. So this must be called
    /// before anything that was made from views leaves the process.
    /// @throws corrupt_state
    virtual void require_readable() const {}

    /// The bytes of the table's pages; the largest number if that is not known.
    [[nodiscard]] virtual std::uint64_t size_of(table /*which*/) const {
        return std::numeric_limits<std::uint64_t>::max();
    }

    /// True if `prefetch` of so many keys is worth its cost.
    [[nodiscard]] virtual bool wants_prefetch(table /*in*/, std::size_t /*key_count*/) const {
        return false;
    }

    /// Announces `get` of these keys, so that the waits for their memory overlap. It changes no
    /// result. Empty keys are ignored.
    /// @return the keys whose rows are being read from disk: `get` would block. The owner of the
    /// reader reports when it is time to ask again.
    virtual key_marks
    prefetch(table /*in*/, std::span<const bytes_view> /*keys*/, value_part /*wanted*/) const {
        return {};
    }

    /// Announces `scan_from`, and has its next pages read from disk. It changes no result.
    /// @return the key of a row up to which the scan would not block, empty if there is none yet;
    /// nothing if it would not block at all
    [[nodiscard]] virtual std::optional<bytes_view>
    prefetch_scan(table /*in*/, const scan_part& /*next*/) const {
        return std::nullopt;
    }

    /// False while the disk works on that request.
    [[nodiscard]] virtual bool has_fetched(fetch_ticket /*request*/) const { return true; }

    /// Moves the view to the newest durable checkpoint.
    virtual void refresh() = 0;

    /// The work that reads now. Prefetches use its share of the disk, and give it their ticket.
    [[nodiscard]] disk_turn& turn() const { return turn_; }

private:
    mutable disk_turn turn_;
};

} // namespace conclave::rows
