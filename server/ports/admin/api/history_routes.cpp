/// /v1/history: the last hour, for charts.
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

struct history_mark {
    std::int64_t wall_ms = 0;
    bytes_view kind; ///< "started", "elected", "lost", "connected"
    server_id id;
};

struct history_facts {
    std::vector<load_history::point> points;
    std::vector<history_mark> marks; ///< ascending
    std::int64_t now_wall_ms = 0;
};

history_facts history_after(std::int64_t after_ms, server_view& view, replica::instant now) {
    history_facts facts;
    facts.now_wall_ms = now.wall_ms;
    for (const load_history::point& each : view.history().points()) {
        if (each.wall_ms > after_ms) {
            facts.points.push_back(each);
        }
    }
    const core::server& server = view.server();
    const std::int64_t started = now.wall_ms - server.current_status(now).uptime_ms;
    facts.marks.push_back({started, "started", server.self()});
    if (!server.is_alone()) {
        for (const replica::election_note& each : server.elections()) {
            facts.marks.push_back({each.wall_ms, "elected", each.leader});
        }
    }
    for (const contact_change& each : view.others().changes()) {
        facts.marks.push_back({each.wall_ms, each.is_linked ? "connected" : "lost", each.id});
    }
    std::ranges::stable_sort(facts.marks, {}, &history_mark::wall_ms);
    return facts;
}

/// Three decimals are enough, and keep the answer short.
double rounded(float value) {
    constexpr double places = 1000;
    return std::round(static_cast<double>(value) * places) / places;
}

json history_json(const history_facts& facts) {
    const auto series = [&](auto value_of) {
        json values = json::array();
        for (const load_history::point& each : facts.points) {
            values.push_back(value_of(each));
        }
        return values;
    };
    using point = load_history::point;
    json marks = json::array();
    for (const history_mark& each : facts.marks) {
        marks.push_back(
            {{"at_ms", each.wall_ms}, {"event", each.kind}, {"server_id", each.id.value}}
        );
    }
    return {
        {"now_ms", facts.now_wall_ms},
        {"interval_ms", load_history::interval / std::chrono::milliseconds{1}},
        {"at_ms", series([](const point& of) { return of.wall_ms; })},
        {"reads_per_s", series([](const point& of) { return rounded(of.reads_per_s); })},
        {"writes_per_s", series([](const point& of) { return rounded(of.writes_per_s); })},
        {"read_ms", series([](const point& of) { return rounded(of.read_ms); })},
        {"write_ms", series([](const point& of) { return rounded(of.write_ms); })},
        {"log_ms", series([](const point& of) { return rounded(of.log_ms); })},
        {"replicate_ms", series([](const point& of) { return rounded(of.replicate_ms); })},
        {"session_count", series([](const point& of) { return of.session_count; })},
        {"outstanding_count", series([](const point& of) { return of.outstanding_count; })},
        {"etcd_reads_per_s", series([](const point& of) { return rounded(of.etcd_reads_per_s); })},
        {"etcd_writes_per_s",
         series([](const point& of) { return rounded(of.etcd_writes_per_s); })},
        {"etcd_read_ms", series([](const point& of) { return rounded(of.etcd_read_ms); })},
        {"etcd_write_ms", series([](const point& of) { return rounded(of.etcd_write_ms); })},
        {"marks", std::move(marks)}};
}

void get_history(const route_context& context, const routed_request& asked) {
    constexpr std::int64_t after_max = std::int64_t{1} << 53U;
    const auto after = number_parameter(asked, "after", 0, after_max, 0);
    if (!after) {
        return;
    }
    context.core.ask(
        [after = *after](server_view& view, replica::instant now) {
            return history_after(after, view, now);
        },
        [asked](const history_facts& facts) { respond_json(asked, history_json(facts)); }
    );
}

} // namespace

void add_history_route(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/history", operation::read_status, context.serving(get_history)});
}

} // namespace conclave::admin
