/// The clients that take the core's time, and the budgets that limit them.
#pragma once

#include "server/core/replica/load_profile.hpp"
#include "server/core/replica/prefix_budgets.hpp"

#include <vector>

namespace conclave::admin {

struct client_load {
    replica::load_share taken; ///< without its prefix if the asker may not see that
    double time_share = 0;     ///< of the period, from 0 to 1
    double operation_rate = 0; ///< per second
    bytes limited_prefix{};    ///< where a budget for it belongs: its own, or that of a quota above
};

struct budget_facts {
    bool is_etcd = false;
    bytes prefix;
    replica::prefix_budgets::budget state;
    bool is_used_up = false; ///< a request would wait now
};

/// A client of another server or another tenant.
struct distant_client {
    server_id server;
    bytes address;
    session_id session;
    std::int64_t core_percent{};
    std::int64_t operations_per_s{};
    bytes tenant; ///< empty: `default`
};

struct load_facts {
    std::chrono::milliseconds period{};
    double busy_share = 0; ///< of the period, from 0 to 1
    std::chrono::microseconds longest_stretch{};
    std::vector<client_load> clients;  ///< the ten heaviest, the heaviest first
    std::vector<budget_facts> budgets; ///< the first thousand of each protocol
    std::vector<distant_client> other_clients{};
};

/// The command of the shell that would halve the client's rate; empty if there is none.
[[nodiscard]] bytes limiting_command(const client_load& of);

} // namespace conclave::admin
