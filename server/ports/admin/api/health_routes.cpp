/// /livez and /readyz: whether to restart this server, and whether to send clients to it.
#include "server/ports/admin/api/health_routes.hpp"

#include "server/ports/admin/api/session_obstacles.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// A core thread that is busy answers within a millisecond. One that is stuck never does.
constexpr std::chrono::seconds core_patience{5};

/// Kubernetes gives its own checks of the store as long.
constexpr std::chrono::seconds tolerated_order_lag{2};

struct health_facts {
    core::status status;
    replica::ensemble_status ensemble;
    ensemble_health health;
    session_conditions conditions;
    std::chrono::milliseconds order_lag{};
    bool is_witness = false;
    bool has_found_damage = false;
    std::vector<member_condition> members;
};

/// What the handlers share.
struct health_state {
    const health_settings configured;
    session_obstacles obstacles{}; ///< admin thread only
    bool has_been_ready = false;   ///< the same
};

using health_pointer = std::shared_ptr<health_state>;

bytes why_not_serving(const replica::ensemble_status& ensemble) {
    const bytes_view role = replica::name(ensemble.role);
    return ensemble.leader == server_id{}
               ? fmt::format(
                     "role \"{}\", no leader for {} ms; see /v1/why/no-leader",
                     role,
                     ensemble.leaderless_ms
                 )
               : fmt::format(
                     "role \"{}\", leader {}; see /v1/ensemble", role, ensemble.leader.value
                 );
}

/// The reasons to restart this server; empty if there is none.
json reasons_to_restart(const health_facts& facts) {
    json reasons = json::array();
    if (!facts.status.input_stall.empty()) {
        reasons.push_back({{"reason", "input_stalled"}, {"detail", facts.status.input_stall}});
    }
    return reasons;
}

/// An orchestrator stops the next server as soon as this one is ready. By then this one needs its
/// vote, and links to the voters with which it must elect: their names may resolve to old addresses
/// for a while. Returns an empty text if it has both.
bytes why_not_as_declared(const health_facts& facts, const health_state& state) {
    const replica::declared_status& declared = facts.ensemble.declared;
    if (!declared.own_obstacle.empty()) {
        return fmt::format("{} ({})", declared.own_obstacle, declared.sentence);
    }
    if (!declared.is_set() || state.has_been_ready ||
        facts.ensemble.leader == facts.ensemble.self) {
        return {};
    }
    const auto follows = [](const member_condition& each) {
        return each.lag_transactions.has_value();
    };
    const bool has_leader_reported = std::ranges::any_of(facts.members, follows);
    for (const member_condition& each : facts.members) {
        const bool lacks_link =
            each.state == member_state::down || each.state == member_state::unreachable;
        if (each.is_voter && lacks_link && (follows(each) || !has_leader_reported)) {
            return fmt::format("this server has no connection to server {} yet", each.id.value);
        }
    }
    return {};
}

/// The reasons to send no clients to this server; empty if it serves them.
json reasons_against(const health_facts& facts, const health_state& state) {
    json reasons = reasons_to_restart(facts);
    const auto add = [&](bytes_view what, bytes detail) {
        reasons.push_back({{"reason", what}, {"detail", std::move(detail)}});
    };
    if (facts.ensemble.yields) {
        add("two_ensembles", facts.ensemble.second_ensemble);
    }
    if (!facts.ensemble.quarantine.empty()) {
        add("quarantined", facts.ensemble.quarantine);
    } else if (facts.is_witness) {
        add("witness", bytes{witness_text});
    } else if (!facts.status.serving) {
        add("not_serving", why_not_serving(facts.ensemble));
        if (const replica::declared_status& declared = facts.ensemble.declared;
            !declared.own_obstacle.empty()) {
            add("not_as_declared", why_not_as_declared(facts, state));
        } else if (declared.surplus_count != 0) {
            add("not_as_declared", declared.sentence);
        }
    } else if (bytes why = why_not_as_declared(facts, state); !why.empty()) {
        add("not_as_declared", std::move(why));
    } else if (facts.order_lag >= tolerated_order_lag && facts.ensemble.leader != facts.ensemble.self) {
        // Overload must not leave the ensemble without a ready member.
        add("keys_behind",
            fmt::format(
                "writes of keys are applied {} ms late, and calls of etcd clients wait for them; "
                "if this lasts, check the disk of dataDir and see /v1/why/slow",
                facts.order_lag.count()
            ));
    }
    return reasons;
}

json warnings_of(const health_facts& facts, health_state& state) {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    json warnings = json::array();
    if (facts.health.level == health_level::degraded &&
        (!facts.ensemble.is_alone || !facts.ensemble.second_ensemble.empty())) {
        warnings.push_back({{"reason", "degraded"}, {"detail", facts.health.answer}});
    }
    for (obstacle& each : state.obstacles.find(
             facts.conditions, state.configured, now / std::chrono::milliseconds{1}
         )) {
        warnings.push_back({{"reason", each.reason}, {"detail", std::move(each.detail)}});
    }
    if (facts.has_found_damage) {
        warnings.push_back(
            {{"reason", "damage"},
             {"detail", "damage was found on the disk since the start: see the log of the server"}}
        );
    }
    if (!facts.ensemble.other_lines.empty()) {
        warnings.push_back(
            {{"reason", "server_lines"},
             {"detail",
              fmt::format(
                  "the server lines of the configuration file differ from the members of the "
                  "ensemble: the file {}",
                  facts.ensemble.other_lines
              )}}
        );
    }
    for (const std::string& each : state.configured.configuration_warnings) {
        warnings.push_back({{"reason", "configuration"}, {"detail", each}});
    }
    return warnings;
}

/// Answers with what `tell(asked, facts)` makes of the facts, or with 503 if the core does not
/// answer in time. What waits for that time holds no connection once it is answered.
template <class Tell>
void answer_soon(
    const route_context& context,
    const health_pointer& state,
    const routed_request& asked,
    Tell tell
) {
    const auto waiting = std::make_shared<std::optional<routed_request>>(asked);
    context.core.ask_at_once(
        [state](server_view& view, replica::instant now) {
            ensemble_view seen = view.ensemble_now(now);
            return health_facts{
                view.server().current_status(now),
                std::move(seen.known),
                std::move(seen.health),
                conditions_now(view, state->configured, now),
                view.server().etcd().order_lag(),
                seen.is_witness,
                view.settings().scrub && view.settings().scrub().damage_count != 0,
                std::move(seen.members)};
        },
        [waiting, state, tell](const health_facts& facts) {
            if (const auto answered = std::exchange(*waiting, std::nullopt)) {
                tell(*answered, facts, *state);
            }
        }
    );
    context.call_after(core_patience, [waiting] {
        if (const auto answered = std::exchange(*waiting, std::nullopt)) {
            respond_json(
                *answered,
                {{"status", "failing"},
                 {"reasons",
                  {{{"reason", "core_stuck"},
                    {"detail",
                     "the core thread has not responded for 5 seconds; restart the server"}}}}},
                503
            );
        }
    });
}

void tell_live(const routed_request& asked, const health_facts& facts, health_state& /*state*/) {
    const json reasons = reasons_to_restart(facts);
    const bool is_live = reasons.empty();
    respond_json(
        asked, {{"status", is_live ? "ok" : "failing"}, {"reasons", reasons}}, is_live ? 200 : 503
    );
}

void tell_ready(const routed_request& asked, const health_facts& facts, health_state& state) {
    const json reasons = reasons_against(facts, state);
    const bool is_ready = reasons.empty();
    state.has_been_ready |= is_ready;
    respond_json(
        asked,
        {{"status", is_ready ? "ok" : "failing"},
         {"reasons", reasons},
         {"warnings", warnings_of(facts, state)}},
        is_ready ? 200 : 503
    );
}

} // namespace

void add_health_routes(route_table& to, const route_context& context, health_settings configured) {
    const auto state = std::make_shared<health_state>(health_state{std::move(configured)});
    to.add({"GET", "/livez", operation::probe, [&context, state](const routed_request& asked) {
                answer_soon(context, state, asked, tell_live);
            }});
    to.add({"GET", "/readyz", operation::probe, [&context, state](const routed_request& asked) {
                answer_soon(context, state, asked, tell_ready);
            }});
}

} // namespace conclave::admin
