#include "server/ports/admin/commands/commands.hpp"

#include "server/ports/admin/commands/command_json.hpp"
#include "server/ports/admin/commands/command_request.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

// ---- what is asked of the core ----

struct nothing {};

nothing ask_nothing(const server_view& /*view*/) {
    return {};
}

bool is_read_only(const server_view& view, replica::instant now) {
    return view.server_now(now).is_read_only;
}

std::string version_of(const server_view& view) {
    return view.settings().version;
}

std::deque<replica::digest_point> digest_log_of(const server_view& view) {
    return view.server().digest_log();
}

replica::checkpoint_point newest_checkpoint_of(const server_view& view) {
    return view.server().newest_checkpoint();
}

replica::ensemble_status ensemble_of(const server_view& view) {
    return view.server().current_ensemble_status();
}

using ensemble_and_zxid = std::pair<replica::ensemble_status, zxid>;

ensemble_and_zxid ensemble_and_last_applied(const server_view& view, replica::instant now) {
    return {view.server().current_ensemble_status(), view.server_now(now).status.last_applied};
}

nothing reset_connections(server_view& view) {
    view.reset_connections();
    return {};
}

nothing reset_server(server_view& view) {
    view.reset_server();
    return {};
}

// ---- what is answered ----

json no_members(nothing /*facts*/) {
    return json::object();
}

json read_only_json(bool is_read_only) {
    return {{"read_only", is_read_only}};
}

json sizes_json(const directory_sizes& sizes) {
    return {{"datadir_size", sizes.data}, {"logdir_size", sizes.log}};
}

json trace_mask_json(std::int64_t mask) {
    return {{"tracemask", mask}};
}

json digests_json(const std::deque<replica::digest_point>& points) {
    json digests = json::array();
    for (const replica::digest_point& each : points) {
        digests.push_back(
            {{"zxid", each.at.value},
             {"digest", static_cast<std::int64_t>(each.value.low)},
             {"digest_version", 2}}
        );
    }
    return {{"digests", digests}};
}

json checkpoint_json(const replica::checkpoint_point& point) {
    return {{"zxid", fmt::format("{:x}", point.at.value)}, {"timestamp", point.wall_ms / 1000}};
}

json metrics_json(const measured_facts& measured) {
    return monitor_json(collect_metrics({measured, read_process_facts()}));
}

json process_json(const std::string& version) {
    return environment_json(read_process_facts(), version);
}

json zab_json(const ensemble_and_zxid& facts) {
    return zabstate_json(facts.first, facts.second);
}

// ---- commands ----

template <auto Ask, auto Tell>
void answer(const command_request& asked) {
    answer_from_core(asked, Ask, Tell);
}

void answer_monitor(const command_request& asked) {
    const auto measure = [by = asked.by](server_view& view, replica::instant now) {
        return view.measured_now(by, now);
    };
    answer_from_core(asked, measure, metrics_json);
}

void answer_initial_configuration(const command_request& asked) {
    answer_from_core(asked, ask_nothing, [&lines = asked.effective_configuration](nothing) {
        bytes text;
        for (const std::string& line : lines) {
            text += line + "\n";
        }
        return json{{"initial_configuration", text}};
    });
}

void answer_system_properties(const command_request& asked) {
    answer_from_core(asked, ask_nothing, [&lines = asked.effective_configuration](nothing) {
        return system_properties_json(read_process_facts(), lines);
    });
}

void answer_set_trace_mask(const command_request& asked) {
    constexpr bytes_view usage = "setTraceMask requires long traceMask argument";
    const std::optional<bytes_view> text = asked.http.parameter("traceMask");
    if (!text) {
        return asked.then(command_error(asked.command.name, usage));
    }
    const std::optional<std::int64_t> mask = text::to_number<std::int64_t>(*text);
    if (!mask) {
        return asked.then(command_error(asked.command.name, fmt::format("{}, got {}", usage, *text))
        );
    }
    const auto set = [mask = *mask](server_view& view) {
        view.set_trace_mask(mask);
        return mask;
    };
    answer_from_core(asked, set, trace_mask_json);
}

} // namespace

std::span<const command_entry> all_commands() {
    using view = server_view;
    constexpr bool if_serving = true;
    constexpr bool always = false;
    constexpr bool changes = true;
    static const std::vector<command_entry> table{
        {"configuration", {"conf", "config"}, answer<&view::configuration_now, configuration_json>},
        {"connection_stat_reset",
         {"crst"},
         answer<reset_connections, no_members>,
         if_serving,
         changes},
        {"connections", {"cons"}, answer_connections},
        {"dirs", {}, answer<&view::sizes, sizes_json>},
        {"dump", {}, answer_dump},
        {"environment", {"env", "envi"}, answer<version_of, process_json>, always},
        {"get_trace_mask", {"gtmk"}, answer<&view::trace_mask, trace_mask_json>, always},
        {"hash", {}, answer<digest_log_of, digests_json>},
        {"initial_configuration", {"icfg"}, answer_initial_configuration},
        {"is_read_only", {"isro"}, answer<is_read_only, read_only_json>},
        {"last_snapshot", {"lsnp"}, answer<newest_checkpoint_of, checkpoint_json>},
        {"leader", {"lead"}, answer<ensemble_of, leader_json>},
        {"monitor", {"mntr"}, answer_monitor},
        {"observer_connection_stat_reset",
         {"orst"},
         answer<ask_nothing, no_members>,
         if_serving,
         changes},
        {"observers", {"obsr"}, answer<ensemble_of, observers_json>},
        {"ruok", {}, answer<ask_nothing, no_members>},
        {"server_stats", {"srvr"}, answer<server_and_sizes_now, server_and_sizes_json>},
        {"set_trace_mask", {"stmk"}, answer_set_trace_mask, always, changes},
        {"stat_reset", {"srst"}, answer<reset_server, no_members>, if_serving, changes},
        {"stats", {"stat"}, answer_stats},
        {"system_properties", {"sysp"}, answer_system_properties, always},
        {"voting_view", {}, answer<ensemble_of, voting_view_json>},
        {"watch_summary", {"wchs"}, answer_watch_summary},
        {"watches", {"wchc"}, answer_watches},
        {"watches_by_path", {"wchp"}, answer_watches_by_path},
        {"zabstate", {}, answer<ensemble_and_last_applied, zab_json>},
    };
    return table;
}

const command_entry* find_command(bytes_view name) {
    const std::span<const command_entry> all = all_commands();
    const auto found = std::ranges::find_if(all, [name](const command_entry& each) {
        return each.name == name || std::ranges::find(each.aliases, name) != each.aliases.end();
    });
    return found == all.end() ? nullptr : &*found;
}

bytes command_list_page(bytes_view url) {
    std::set<bytes_view> names{"restore", "snapshot"}; // answered with the other backups
    for (const command_entry& each : all_commands()) {
        names.insert(each.name);
    }
    bytes page;
    for (const bytes_view name : names) {
        fmt::format_to(std::back_inserter(page), "<a href=\"{0}/{1}\">{1}</a>\n<br/>\n", url, name);
    }
    return page;
}

json command_error(bytes_view name, bytes_view error) {
    return {{"command", name}, {"error", error}};
}

json command_answer(bytes_view name, json told) {
    told["command"] = name;
    if (!told.contains("error")) {
        told["error"] = nullptr;
    }
    return told;
}

server_and_sizes server_and_sizes_now(server_view& view, replica::instant now) {
    return {view.server_now(now), view.sizes()};
}

json server_and_sizes_json(const server_and_sizes& facts) {
    return server_stats_json(facts.server, facts.sizes);
}

command_answers::command_answers(core_gate& core, std::vector<std::string> effective_configuration)
    : core_(core), effective_configuration_(std::move(effective_configuration)) {}

void command_answers::give(
    const command_entry& which, const http_request& asked, const access::caller& by, answer then
) {
    which.answer({which, core_, effective_configuration_, asked, by, std::move(then)});
}

} // namespace conclave::admin
