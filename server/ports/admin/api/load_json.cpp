#include "server/ports/admin/api/load_json.hpp"

#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/ports/admin/facts/values.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

std::int64_t percent_of(double share) {
    constexpr double whole = 100;
    return std::llround(whole * share);
}

/// To a tenth.
double stretch_ms(const load_facts& facts) {
    constexpr std::chrono::microseconds tenth{100};
    return static_cast<double>(facts.longest_stretch / tenth) / 10;
}

json prefix_json(bytes_view prefix) {
    return prefix.empty() ? json(nullptr) : json(kv::key_text(prefix));
}

json client_json(const client_load& client) {
    const replica::load_share& taken = client.taken;
    const bytes command = limiting_command(client);
    return {
        {"protocol", taken.is_etcd ? "etcd" : "zookeeper"},
        {"address", taken.address},
        {"session_id",
         taken.session == session_id{} ? json(nullptr) : json(hex(taken.session.value))},
        {"prefix", prefix_json(taken.prefix)},
        {"core_percent", percent_of(client.time_share)},
        {"operations_per_s", std::llround(client.operation_rate)},
        {"command", command.empty() ? json(nullptr) : json(command)}};
}

json distant_json(const distant_client& client) {
    return {
        {"server_id", client.server.value},
        {"tenant", client.tenant.empty() ? json(nullptr) : json(client.tenant)},
        {"address", client.address},
        {"session_id",
         client.session == session_id{} ? json(nullptr) : json(hex(client.session.value))},
        {"core_percent", client.core_percent},
        {"operations_per_s", client.operations_per_s}};
}

json budget_json(const budget_facts& budget) {
    const replica::budget_limits& limits = budget.state.limits;
    const auto rate = [](std::int64_t limit) {
        return limit > 0 ? json(limit) : json(nullptr);
    };
    const bool limits_watches = limits.watch_count >= 0;
    return {
        {"protocol", budget.is_etcd ? "etcd" : "zookeeper"},
        {"prefix", prefix_json(budget.prefix)},
        {"read_rate", rate(limits.read_rate)},
        {"write_rate", rate(limits.write_rate)},
        {"byte_rate", rate(limits.byte_rate)},
        {"watch_limit", limits_watches ? json(limits.watch_count) : json(nullptr)},
        {"watch_count", limits_watches ? json(budget.state.watch_count) : json(nullptr)},
        {"delayed_count", budget.state.delayed_count}};
}

bytes load_answer(const load_facts& facts) {
    bytes answer = fmt::format(
        "in the last {} s the core was busy for {} % of the time, and a request waited at most "
        "{} ms for it",
        std::max<std::int64_t>(1, facts.period / std::chrono::seconds{1}),
        percent_of(facts.busy_share),
        stretch_ms(facts)
    );
    const auto used_up = std::ranges::find_if(facts.budgets, &budget_facts::is_used_up);
    if (used_up != facts.budgets.end()) {
        answer += fmt::format("; the budget of {} delays requests", kv::key_text(used_up->prefix));
    }
    if (facts.clients.empty() || percent_of(facts.clients.front().time_share) == 0) {
        return answer;
    }
    const client_load& first = facts.clients.front();
    const bool is_elsewhere = first.taken.address.starts_with("server");
    return answer + fmt::format(
                        "; {} {} took {} %{}",
                        is_elsewhere ? "the writes from" : "the client",
                        first.taken.address,
                        percent_of(first.time_share),
                        first.taken.prefix.empty() ? "" : " at " + kv::key_text(first.taken.prefix)
                    );
}

} // namespace

json load_json(const load_facts& facts) {
    json clients = json::array();
    std::ranges::transform(facts.clients, std::back_inserter(clients), client_json);
    json budgets = json::array();
    std::ranges::transform(facts.budgets, std::back_inserter(budgets), budget_json);
    json others = json::array();
    std::ranges::transform(facts.other_clients, std::back_inserter(others), distant_json);
    return {
        {"answer", load_answer(facts)},
        {"period_ms", facts.period.count()},
        {"busy_percent", percent_of(facts.busy_share)},
        {"longest_wait_ms", stretch_ms(facts)},
        {"clients", std::move(clients)},
        {"budgets", std::move(budgets)},
        {"other_clients", std::move(others)}};
}

} // namespace conclave::admin
