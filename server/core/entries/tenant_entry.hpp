/// The log entries that concern tenants other than `default` (docs/formats/log.md).
///
/// `decode_transaction` refuses them, so no reader can mistake one for an entry of `default`.
#pragma once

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

using tenant_action = std::variant<tenant_write, tenant_change>;

[[nodiscard]] bytes encode(const tenant_write& from);
[[nodiscard]] bytes encode(const tenant_change& from);

/// Reads only the first bytes.
[[nodiscard]] bool is_of_tenants(bytes_view body);

/// @return nothing if the body is not a whole action. A write has a view of `body`.
[[nodiscard]] std::optional<tenant_action> decode_tenant_action(bytes_view body);

/// The type of a `tenant_change` on its way to the leader. It is no opcode of ZooKeeper.
inline constexpr std::int32_t tenant_change_type = 999'999;

} // namespace conclave::entries
