/// The log entries that concern tenants other than `default` (docs/formats/log.md).
///
/// `decode_transaction` refuses them, so no reader can mistake one for an entry of `default`.
#pragma once

#include "server/core/rows/tables.hpp"

#include <conclave/tenant.hpp>

#include <optional>
#include <variant>
#include <vector>

namespace conclave::entries {

/// A transaction of one of the tenant's two services.
struct tenant_write {
    tenant_id of;
    bytes_view body; ///< empty if the tenant was deleted before the leader got the write
};

struct limit_value {
    static constexpr std::int64_t usual = -1;

    std::uint8_t which{}; ///< a `tenant_limit`
    std::int64_t value = usual;

    static void fields(auto& archive, auto& record) { archive(record.which, record.value); }
};

/// The command of an operator. Every server executes it, and gets the same result.
struct tenant_change {
    enum class verb : std::uint8_t { create, set, remove };

    verb what{};
    bytes name;
    std::vector<limit_value> limits{}; ///< those that it does not name stay as they are
};

/// One step of a load (decision 29). Repeating a step has no further effect.
struct tenant_load {
    enum class verb : std::uint8_t { begin, rows, publish, abort };
    using row_visitor = function_ref<void(rows::table in, bytes_view key, bytes_view value)>;

    /// Of an encoded step. It fits into a record of the log with any `jute.maxbuffer`.
    static constexpr std::size_t size_max = std::size_t{32} << 20U;

    /// Of a source. The epochs above it remain for elections, and for the jump after a restore.
    static constexpr epoch epoch_max{1U << 30U};

    /// More than the writes of the old tenant that can be in flight at the publication.
    static constexpr std::int64_t revision_margin = 500'000;

    verb what{};
    bytes name;
    std::uint64_t token = 0;    ///< the same in all steps of a load; not 0
    tenant_id replaced{};       ///< begin: the id that the name must have
    std::uint64_t checksum = 0; ///< rows, publish: of the earlier steps; 0 before the first
    bytes_view rows{};          ///< of `append_row`

    // For the publication.
    std::int64_t size = 0; ///< as the quota counts it
    std::int64_t revision = 0;
    zxid seen{}; ///< clients of the source may have seen it
    bool replaces_data = false;
    bool rewinds = false;     ///< no session can be resumed
    std::uint8_t refusal = 0; ///< a `tenants::outcome`, which the leader fills in

    static void append_row(bytes& to, rows::table in, bytes_view key, bytes_view value);

    /// @return false if a row is none that a tenant could have
    [[nodiscard]] bool for_each_row(row_visitor visit) const;

    [[nodiscard]] std::uint64_t checksum_after() const;
};

using tenant_action = std::variant<tenant_write, tenant_change, tenant_load>;

[[nodiscard]] bytes encode(const tenant_write& from);
[[nodiscard]] bytes encode(const tenant_change& from);
[[nodiscard]] bytes encode(const tenant_load& from);

/// Reads only the first bytes.
[[nodiscard]] bool is_of_tenants(bytes_view body);

/// @return nothing if the body is not a whole action. A write or a load has a view of `body`.
[[nodiscard]] std::optional<tenant_action> decode_tenant_action(bytes_view body);

/// The type of a change or a load on its way to the leader. It is not an opcode of ZooKeeper.
inline constexpr std::int32_t tenant_change_type = 999'999;

} // namespace conclave::entries
