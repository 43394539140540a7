/// The actions of the command `kv`.
#pragma once

#include "client/shell/keys/gateway.hpp"

#include <conclave/function_ref.hpp>

namespace conclave::shell::keys {

/// The checked arguments of an action. Numbers are 0 without their option.
struct action_request {
    bytes key;
    bytes value;
    bool is_prefix = false;
    bool omits_values = false;
    bool only_counts = false;
    bool is_raw = false;
    bool is_dry_run = false;
    bool is_confirmed = false;
    std::int64_t revision = 0;
    std::int64_t limit = 0;
    std::int64_t lease = 0;
    std::int64_t ttl_s = 0;
};

// values.cpp

/// Visits the keys of a Range in pages, which are all read at the revision of the first, until the
/// visitor returns false. `count_max`: 0 for all.
[[nodiscard]] outcome<>
read_range(gateway& server, json request, std::int64_t count_max, function_ref<bool(record)> visit);

outcome<> get(shell& in, gateway& server, const action_request& asked);
outcome<> put(shell& in, gateway& server, const action_request& asked);
outcome<> remove(shell& in, gateway& server, const action_request& asked);

// changes.cpp
outcome<> watch(shell& in, gateway& server, const action_request& asked);
outcome<> history(shell& in, gateway& server, const action_request& asked);

// undo.cpp
outcome<> undo(shell& in, gateway& server, const action_request& asked);
outcome<> compact(shell& in, gateway& server, const action_request& asked);

// leases.cpp
outcome<> list_leases(shell& in, gateway& server, const action_request& asked);
outcome<> grant_lease(shell& in, gateway& server, const action_request& asked);
outcome<> show_lease(shell& in, gateway& server, const action_request& asked);
outcome<> renew_lease(shell& in, gateway& server, const action_request& asked);
outcome<> revoke_lease(shell& in, gateway& server, const action_request& asked);

} // namespace conclave::shell::keys
