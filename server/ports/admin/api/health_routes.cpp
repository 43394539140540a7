/// /livez and /readyz: whether to restart this server, and whether to send clients to it.
#include "server/ports/admin/api/health_routes.hpp"

#include "server/ports/admin/api/session_obstacles.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <optional>
#include <utility>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// A core thread that is busy answers within a millisecond. One that is stuck never does.
constexpr std::chrono::seconds core_patience{5};

struct health_facts {
    ensemble_health health;
    session_conditions conditions;
    bytes other_lines;
};

/// What the handlers share.
struct health_state {
    const health_settings configured;
    session_obstacles obstacles{}; ///< admin thread only
};

using health_pointer = std::shared_ptr<health_state>;

/// Returns the findings with an effect from `least` to `most`.
json findings_json(const ensemble_health& health, probe_effect least, probe_effect most) {
    json found = json::array();
    for (const finding& each : health.findings) {
        if (each.effect >= least && each.effect <= most) {
            found.push_back({{"reason", each.reason}, {"detail", each.detail}});
        }
    }
    return found;
}

json warnings_of(const health_facts& facts, health_state& state) {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    json warnings = findings_json(facts.health, probe_effect::warning, probe_effect::warning);
    for (obstacle& each : state.obstacles.find(
             facts.conditions, state.configured, now / std::chrono::milliseconds{1}
         )) {
        warnings.push_back({{"reason", each.reason}, {"detail", std::move(each.detail)}});
    }
    if (!facts.other_lines.empty()) {
        warnings.push_back(
            {{"reason", "server_lines"},
             {"detail",
              fmt::format(
                  "the server lines of the configuration file differ from the members of the "
                  "ensemble: the file {}",
                  facts.other_lines
              )}}
        );
    }
    for (const std::string& each : state.configured.configuration_warnings) {
        warnings.push_back({{"reason", "configuration"}, {"detail", each}});
    }
    if (state.configured.renewal_warnings) {
        for (const std::string& each : state.configured.renewal_warnings()) {
            warnings.push_back({{"reason", "certificate_renewal"}, {"detail", each}});
        }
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
            return health_facts{
                view.health_now(now),
                conditions_now(view, state->configured, now),
                view.server().current_ensemble_status().other_lines};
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
    const json reasons =
        findings_json(facts.health, probe_effect::not_live, probe_effect::not_live);
    const bool is_live = reasons.empty();
    respond_json(
        asked, {{"status", is_live ? "ok" : "failing"}, {"reasons", reasons}}, is_live ? 200 : 503
    );
}

void tell_ready(const routed_request& asked, const health_facts& facts, health_state& state) {
    const json reasons =
        findings_json(facts.health, probe_effect::not_ready, probe_effect::not_live);
    const bool is_ready = reasons.empty();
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
