#include "server/core/rows/corrupt_state.hpp"

#include <fmt/format.h>

namespace conclave::rows {

bytes_view name(table which) {
    switch (which) {
    case table::meta:
        return "meta";
    case table::node:
        return "node";
    case table::session:
        return "session";
    case table::ephemeral:
        return "ephemeral";
    case table::expiring:
        return "expiring";
    case table::kv_key:
        return "kv_key";
    case table::kv_event:
        return "kv_event";
    case table::kv_lease:
        return "kv_lease";
    case table::kv_attached:
        return "kv_attached";
    case table::kv_meta:
        return "kv_meta";
    case table::kv_access:
        return "kv_access";
    }
    return "unknown";
}

corrupt_state::corrupt_state(table in, bytes_view subject, bytes_view problem)
    : std::runtime_error{fmt::format(
          "the checkpoint is damaged: table={} row={} problem={}", name(in), subject, problem
      )} {}

} // namespace conclave::rows
