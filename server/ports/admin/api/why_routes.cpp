/// /v1/why: answers to what operators ask when something is wrong. And /v1/top: who asks most.
#include "server/ports/admin/api/leadership.hpp"
#include "server/ports/admin/api/load_json.hpp"
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/key_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"
#include "server/ports/admin/view/listings.hpp"

#include <conclave/request_info.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

double in_ms(replica::latency_histogram::duration time) {
    return std::chrono::duration<double, std::milli>(time).count();
}

json time_json(std::int64_t wall_ms) {
    return wall_ms == 0 ? json(nullptr) : json(wall_ms);
}

/// Statistics since the start hide a fault that has just begun, so the current problems come first.
bytes with_problems(const bytes& statistics, const ensemble_health& health) {
    return health.level == health_level::ok
               ? statistics
               : fmt::format("at present, {}; overall, {}", health.answer, statistics);
}

// ---- no leader ----

void why_no_leader(const route_context& context, const routed_request& asked) {
    context.core.ask_at_once(
        [](server_view& view, replica::instant now) { return leadership_of(view, now); },
        [asked](const leadership_facts& facts) { respond_json(asked, leadership_json(facts)); }
    );
}

// ---- sessions that ended ----

/// The end of a session, with the last report of another server about its client.
struct session_ending : zookeeper::ended_session {
    std::optional<client_place> elsewhere;
};

bytes client_text(const session_ending& ended) {
    if (ended.elsewhere) {
        return fmt::format(
            "its client {} was last seen at server {}",
            ended.elsewhere->address,
            ended.elsewhere->server.value
        );
    }
    if (ended.peer.empty()) {
        return "this server has not seen its client";
    }
    return fmt::format(
        "its client {} {}",
        ended.peer,
        ended.disconnected_wall_ms == 0 ? "was still connected" : "had disconnected"
    );
}

bytes answer_of(const session_ending& ended) {
    const bytes id = hex(ended.id.value);
    if (ended.how == zookeeper::session_end::closed) {
        // The log has the same entry for both.
        return fmt::format("session {} was closed by its client, or by an operator", id);
    }
    return fmt::format(
        "session {} expired: its client sent nothing for at least {} ms, and the session timeout "
        "is {} ms; {}",
        id,
        ended.silent.value_or(ended.timeout).count(),
        ended.timeout.count(),
        client_text(ended)
    );
}

json ended_json(const session_ending& ended) {
    const bytes& address = ended.elsewhere ? ended.elsewhere->address : ended.peer;
    return {
        {"answer", answer_of(ended)},
        {"session_id", hex(ended.id.value)},
        {"how", ended.how == zookeeper::session_end::expired ? "expired" : "closed"},
        {"at_ms", ended.wall_ms},
        {"zxid", hex(ended.at.value)},
        {"timeout_ms", ended.timeout.count()},
        {"silent_ms", ended.silent ? json(ended.silent->count()) : json(nullptr)},
        {"address", address.empty() ? json(nullptr) : json(address)},
        {"disconnected_at_ms", time_json(ended.elsewhere ? 0 : ended.disconnected_wall_ms)},
        {"ephemeral_count", ended.ephemeral_count},
        {"ephemerals", ended.ephemerals}};
}

/// Returns the newest first.
std::vector<session_ending>
ended_sessions(const caller& by, server_view& view, replica::instant now) {
    visible_names names{view, by};
    std::vector<session_ending> all;
    for (const zookeeper::ended_session& each : view.zookeeper().observed().ended()) {
        const client_place* const reported = view.others().last_place_of(each.id);
        const std::chrono::milliseconds absence{now.wall_ms - each.disconnected_wall_ms};
        const bool was_here_at_end = !each.peer.empty() && each.disconnected_wall_ms == 0;
        const bool is_report_newer =
            reported != nullptr && !was_here_at_end && now.monotonic - reported->heard < absence;
        all.push_back({each, is_report_newer ? std::optional{*reported} : std::nullopt});
        for (bytes& path : all.back().ephemerals) {
            path = names.part_of(path);
        }
    }
    std::ranges::reverse(all);
    return all;
}

void why_sessions(const route_context& context, const routed_request& asked) {
    const bool are_all = asked.asked().has_flag("closed");
    context.core.ask(
        std::bind_front(ended_sessions, asked.by),
        [asked, are_all](const std::vector<session_ending>& ended) {
            json told = json::array();
            for (const session_ending& each : ended) {
                if (are_all || each.how == zookeeper::session_end::expired) {
                    told.push_back(ended_json(each));
                }
            }
            respond_json(
                asked,
                {{"answer",
                  fmt::format(
                      "{} sessions have {} recently", told.size(), are_all ? "ended" : "expired"
                  )},
                 {"sessions", std::move(told)}}
            );
        }
    );
}

struct session_fate {
    bool lives = false;
    std::optional<session_ending> ended;
    bool is_witness = false;
};

void why_session(const route_context& context, const routed_request& asked) {
    const std::optional<session_id> id = session_id_of(asked);
    if (!id) {
        return;
    }
    context.core.ask(
        [id = *id, by = asked.by](server_view& view, replica::instant now) {
            session_fate fate{view.zookeeper().sessions().find(id) != nullptr, {}};
            const auto ended = ended_sessions(by, view, now);
            const auto found = std::ranges::find(ended, id, &zookeeper::ended_session::id);
            if (found != ended.end()) {
                fate.ended = *found;
            }
            fate.is_witness = view.server().is_witness();
            return fate;
        },
        [asked](const session_fate& fate) {
            if (fate.is_witness) {
                return asked.exchange->respond(refusal_without_data(true));
            }
            if (fate.ended && !fate.lives) {
                return respond_json(asked, ended_json(*fate.ended));
            }
            asked.exchange->respond(problem(
                404,
                fate.lives
                    ? "the session lives and has not ended; see /v1/sessions/ID"
                    : "unknown session: it ended before this server started, or more than 256 "
                      "other sessions have ended since"
            ));
        }
    );
}

// ---- slow requests ----

json slow_json(const zookeeper::slow_request& slow) {
    json stages = json::object();
    std::size_t worst = 0;
    for (std::size_t index = 0; index < zookeeper::stage_count; ++index) {
        stages[bytes{zookeeper::stage_names[index]}] = in_ms(slow.stages[index]);
        worst = slow.stages[index] > slow.stages[worst] ? index : worst;
    }
    return {
        {"at_ms", slow.wall_ms},
        {"operation", info_of(slow.type).name},
        {"path", slow.path.empty() ? json(nullptr) : json(slow.path)},
        {"session_id", hex(slow.session.value)},
        {"address", slow.peer.empty() ? json(nullptr) : json(slow.peer)},
        {"zxid", slow.at == zxid{} ? json(nullptr) : json(hex(slow.at.value))},
        {"total_ms", in_ms(slow.total)},
        {"slowest_stage", zookeeper::stage_names[worst]},
        {"stages_ms", std::move(stages)}};
}

struct slow_facts {
    std::vector<zookeeper::slow_request> requests; ///< the newest first
    std::chrono::milliseconds threshold{};
    std::uint64_t count = 0;
    call_report calls;
    load_facts load;
    ensemble_health health;
};

slow_facts slow_facts_for(const caller& by, server_view& view, replica::instant now) {
    const zookeeper::observations& seen = view.zookeeper().observed();
    visible_names names{view, by};
    slow_facts made{
        {seen.slow().rbegin(), seen.slow().rend()},
        seen.slow_threshold(),
        seen.slow_count(),
        call_report{view.calls(), names.shows_keys()},
        view.load_now(by, now),
        view.health_now(now)};
    for (zookeeper::slow_request& each : made.requests) {
        each.path = names.part_of(each.path);
    }
    return made;
}

void why_slow(const route_context& context, const routed_request& asked) {
    context.core.ask_at_once(
        std::bind_front(slow_facts_for, asked.by),
        [asked](const slow_facts& facts) {
            json requests = json::array();
            for (const zookeeper::slow_request& each : facts.requests) {
                requests.push_back(slow_json(each));
            }
            respond_json(
                asked,
                {{"answer",
                  with_problems(
                      fmt::format(
                          "{} requests have taken longer than {} ms (slowRequestThresholdMs) since "
                          "the start",
                          facts.count + static_cast<std::uint64_t>(facts.calls.totals.slow_count),
                          facts.threshold.count()
                      ),
                      facts.health
                  )},
                 {"threshold_ms", facts.threshold.count()},
                 {"count", facts.count},
                 {"requests", std::move(requests)},
                 {"etcd_calls", facts.calls.slow_json()},
                 {"core", load_json(facts.load)}}
            );
        }
    );
}

// ---- disks ----

json disk_json(server_id id, const replica::heard_disk& heard, std::int64_t now_wall_ms) {
    constexpr double microseconds_per_ms = 1000;
    const auto ms = [](std::uint64_t us) {
        return static_cast<double>(us) / microseconds_per_ms;
    };
    return {
        {"server_id", id.value},
        {"sync_count", heard.told.count},
        {"p50_ms", ms(heard.told.p50)},
        {"p99_ms", ms(heard.told.p99)},
        {"max_ms", ms(heard.told.most)},
        {"recent_count", heard.told.recent_count},
        {"recent_mean_ms", ms(heard.told.recent_mean)},
        {"age_ms", std::max<std::int64_t>(0, now_wall_ms - heard.wall_ms)}};
}

struct disk_facts {
    std::map<server_id, replica::heard_disk> disks;
    std::int64_t now_wall_ms = 0;
    ensemble_health health;
};

bytes answer_of(const disk_facts& facts) {
    const auto slowest = std::ranges::max_element(facts.disks, {}, [](const auto& each) {
        return each.second.told.p99;
    });
    return slowest == facts.disks.end()
               ? bytes{"no server has reported its disk yet; they report every few seconds"}
               : fmt::format(
                     "the slowest disk is that of server {}: 1 % of its log syncs take longer than "
                     "{:.1f} ms",
                     slowest->first.value,
                     static_cast<double>(slowest->second.told.p99) / 1000
                 );
}

void why_disk(const route_context& context, const routed_request& asked) {
    context.core.ask_at_once(
        [](server_view& view, replica::instant now) {
            return disk_facts{view.server().reports().disks(), now.wall_ms, view.health_now(now)};
        },
        [asked](const disk_facts& facts) {
            json servers = json::array();
            for (const auto& [id, heard] : facts.disks) {
                servers.push_back(disk_json(id, heard, facts.now_wall_ms));
            }
            respond_json(
                asked,
                {{"answer", with_problems(answer_of(facts), facts.health)},
                 {"servers", std::move(servers)}}
            );
        }
    );
}

// ---- who asks most ----

json talk_json(const talk_facts& talk) {
    json operations = json::array();
    for (const zookeeper::operation_count& each : talk.operations) {
        operations.push_back(
            {{"operation", info_of(each.type).name}, {"count", each.count}, {"bytes", each.octets}}
        );
    }
    return {
        {"operations", std::move(operations)}, {"prefixes", talkers_json("prefix", talk.prefixes)}};
}

json busiest(std::vector<connection_facts> connections) {
    constexpr std::size_t count_max = 20;
    const auto received = [](const connection_facts& each) {
        return each.statistics.received;
    };
    const std::size_t count = std::min(count_max, connections.size());
    std::ranges::partial_sort(
        connections,
        connections.begin() + static_cast<std::ptrdiff_t>(count),
        std::ranges::greater{},
        received
    );
    json told = json::array();
    for (std::size_t index = 0; index < count; ++index) {
        const connection_facts& each = connections[index];
        told.push_back(
            {{"session_id", hex(each.session.value)},
             {"address", address(each.peer).substr(1)},
             {"received_count", each.statistics.received},
             {"sent_count", each.statistics.sent},
             {"outstanding_count", each.outstanding}}
        );
    }
    return told;
}

void get_top(const route_context& context, const routed_request& asked) {
    context.core.ask(
        [by = asked.by](server_view& view, replica::instant) {
            return std::pair{
                view.talk_now(by), call_report{view.calls(), may_see_keys(view.protections(), by)}};
        },
        [&context, asked](const std::pair<talk_facts, call_report>& facts) {
            json top = talk_json(facts.first);
            top["etcd"] = facts.second.top_json();
            context.core.ask_in_slices(
                connection_listing{},
                &connection_listing::step,
                [asked, told = std::move(top)](connection_listing& listed) mutable {
                    told["connections"] = busiest(std::move(listed.found));
                    respond_json(asked, told);
                }
            );
        }
    );
}

} // namespace

void add_why_routes(route_table& to, const route_context& context) {
    const auto add = [&](bytes_view path, auto serve) {
        to.add({"GET", bytes{path}, operation::read_status, context.serving(serve)});
    };
    add("/v1/why/no-leader", why_no_leader);
    add("/v1/why/sessions", why_sessions);
    add("/v1/why/session/*", why_session);
    add("/v1/why/slow", why_slow);
    add("/v1/why/disk", why_disk);
    add("/v1/top", get_top);
}

} // namespace conclave::admin
