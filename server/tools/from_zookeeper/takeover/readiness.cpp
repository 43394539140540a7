#include "server/tools/from_zookeeper/takeover/readiness.hpp"

#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/takeover/discovery.hpp"
#include "server/tools/from_zookeeper/takeover/disk_space.hpp"
#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/listener_review.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/from_zookeeper/takeover/renumbering.hpp"
#include "server/tools/from_zookeeper/takeover/source.hpp"
#include "server/tools/maintenance/temporary_directory.hpp"

#include <conclave/text.hpp>

#include <algorithm>
#include <cmath>

namespace conclave::takeover {

namespace {

using namespace std::chrono_literals;

constexpr std::int32_t safe_timeout_ms = 3000;

struct sample {
    server_list members;
    event::snapshot snapshot; ///< without its content
    event::linked link;
    std::chrono::milliseconds duration{};
};

/// A leader sends a snapshot of today. A snapshot file may be old, so the transactions after it are
/// applied to a temporary copy.
class sampler {
public:
    sample take(const source_settings& source) {
        const instant begun = std::chrono::steady_clock::now();
        link_hints hints;
        inbox events;
        const std::jthread thread = start_source({source, hints, events});
        while (!is_linked_) {
            if (std::optional<timed_event> next = events.take(1s)) {
                taken_.duration = std::chrono::ceil<std::chrono::milliseconds>(next->at - begun);
                std::visit([&](const auto& what) { on(what); }, next->what);
            }
        }
        if (copy_) {
            taken_.snapshot.counted = copy_->nodes().totals().counted;
            taken_.snapshot.sessions = copy_->nodes().sessions();
        }
        return std::move(taken_);
    }

private:
    void on(const event::members& what) { taken_.members = what.list; }

    void on(const event::snapshot& what) {
        taken_.snapshot = {what.at, nullptr, false, what.counted, what.sessions};
        if (what.content) {
            scratch_.emplace(or_refuse(maintenance::temporary_directory::make()));
            require_space(scratch_->path(), copy_size_of(what.counted));
            copy_ = stored_copy::load(scratch_->path() / "copy", what);
        }
    }

    void on(const event::committed& what) {
        if (copy_) {
            or_refuse(
                copy_->apply(*maintenance::decode_zookeeper_transaction(what.transaction), false)
            );
        }
    }

    void on(const event::linked& what) {
        taken_.link = what;
        is_linked_ = true;
    }

    void on(const event::unlinked& what) const {
        if (taken_.duration > first_link_patience) {
            throw refusal{what.reason};
        }
    }

    static void on(const event::failed& what) { throw refusal{what.reason}; }

    static void on(const auto& /*other*/) {}

    sample taken_;
    std::optional<maintenance::temporary_directory> scratch_;
    std::unique_ptr<stored_copy> copy_;
    bool is_linked_ = false;
};

void review_members(const sample& taken, const follower_settings& settings, findings& found) {
    switch_proof view;
    view.on_members(taken.members, {});
    view.on_linked(taken.link.leader, {});
    for (const auto& [id, server] : taken.members.servers) {
        const member_state state = probe_member(id, server, settings.source);
        view.on_member_state(id, state, {});
        if (state == member_state::stopped) {
            found.notes.push_back(fmt::format("ZooKeeper server {} is not running", id.value));
        }
    }
    review_network(view, settings, found);
    found.object(check::settings, objection_to_members(taken.members, settings));
    if (!settings.server) {
        return;
    }
    found.add(review_listeners(taken.members, *settings.server, sockets_of_this_machine()));
    const renumbering new_ids{taken.members, settings.server->members};
    const bool shares_hosts = share_a_server(new_ids(taken.members), settings.server->members);
    const server_id reached = shares_hosts ? new_ids(taken.link.leader) : settings.server->id;
    review_new_peers(unreachable_new_servers(settings, reached), *settings.server, found);
    if (!shares_hosts) {
        for (const server_id id : running_new_servers(*settings.server)) {
            found.object(check::peers, early_server_text(id.value));
        }
    }
}

void review_sessions(const sample& taken, findings& found) {
    const auto& sessions = taken.snapshot.sessions;
    const auto short_count = std::count_if(sessions.begin(), sessions.end(), [](const auto& each) {
        return each.second < safe_timeout_ms;
    });
    if (short_count > 0) {
        found.notes.push_back(fmt::format(
            "sessions with a timeout below 3 s ({}): their clients may give them up during the "
            "pause; let conclaved switch --stop keep it short",
            short_count
        ));
    }
}

/// Uses the four-letter words that the servers allow.
void review_servers(const source_settings& source, const std::string& version, findings& found) {
    for (const endpoint& each : source.client_addresses) {
        const auto metrics = ask_word(each, "mntr");
        const std::string local = metrics ? value_in(*metrics, "zk_local_sessions") : "";
        if (!local.empty() && local != "0") {
            found.notes.push_back(fmt::format(
                "local sessions at {} ({}): they are in no log and end at the switch",
                to_string(each),
                local
            ));
        }
    }
    if (version.starts_with("3.5.")) {
        found.notes.emplace_back("ZooKeeper 3.5 has no digests, so the copies of the new servers "
                                 "are compared only with each other");
    }
}

void review_directory(const follower_settings& settings, const census& counted, findings& found) {
    try {
        require_unused(settings);
    } catch (const std::runtime_error& problem) {
        found.object(check::copy, problem.what());
    }
    review_start(settings, settings.folder.is_unfinished() ? 0 : copy_size_of(counted), found);
}

} // namespace

std::string objection_to_members(const server_list& old, const follower_settings& settings) {
    if (!settings.server || settings.source.files) {
        return {};
    }
    if (settings.server->members.servers.empty() && old.servers.size() > 1 &&
        std::filesystem::exists(settings.folder.data_directory / "myid")) {
        return "the new server has a myid but no server.N lines, so it would serve a tree of its "
               "own. Add the lines, which ZooKeeper may have in its dynamicConfigFile. If one "
               "server is to replace the ensemble, remove myid";
    }
    server_list configured = settings.server->members;
    const renumbering new_ids{old, configured};
    const server_list wanted = new_ids(old);
    // ZooKeeper also serves an observer that only its own file lists.
    std::erase_if(configured.servers, [&](const auto& each) {
        return !is_voter(each.second) && !wanted.servers.contains(each.first);
    });
    std::set<server_id> dead;
    for (const server_id id : settings.source.dead_servers) {
        dead.insert(new_ids(id));
    }
    const std::string steps = describe_difference(wanted, configured, dead);
    return steps.empty() ? steps
                         : fmt::format(
                               "the server lines of the new server differ from ZooKeeper's present "
                               "members, so the switch would undo a reconfig. On each new server, "
                               "{}, and restart it. Change the members after the move",
                               steps
                           );
}

void review_exists(
    const std::string& version,
    const census& counted,
    const follower_settings& settings,
    findings& found
) {
    if (settings.server && settings.server->skips_acls) {
        return;
    }
    std::vector<int> numbers;
    for (const std::string_view each : text::split(version, '.')) {
        numbers.push_back(text::to_number<int>(each).value_or(0));
    }
    const bool checks_it = numbers >= std::vector{3, 9, 2} ||
                           (numbers >= std::vector{3, 8, 4} && numbers < std::vector{3, 9});
    const auto is_restricted = [](const census::scheme_use& each) {
        return each.scheme != "world";
    };
    if (!checks_it && std::ranges::any_of(counted.schemes, is_restricted)) {
        found.notes.emplace_back(
            "ZooKeeper before 3.8.4 and 3.9.2 answers exists without the READ permission, but the "
            "new server answers NoAuth, as later releases do. Check that no client relies on that"
        );
    }
}

std::string early_server_text(std::int64_t id) {
    return fmt::format(
        "the new server {} runs with other data instead of following ZooKeeper. If that is left "
        "from a rehearsal, stop the server, remove the folders conclave and takeover from its "
        "dataDir, and let it follow. Otherwise correct the server.N lines",
        id
    );
}

void review_start(const follower_settings& settings, std::int64_t copy_size, findings& found) {
    found.add(settings.of_configuration);
    if (settings.review_keys) {
        found.add(settings.review_keys().found);
    }
    found.object(
        check::disk_space,
        preflight::lack_of_space(
            settings.folder.data_directory, copy_size, settings.log_directory, settings.log_size
        )
    );
}

void review_new_peers(const unreachable_servers& silent, const new_server& own, findings& found) {
    const bool has_quorum =
        is_quorum(own.members, [&](server_id id) { return !silent.contains(id); });
    for (const auto& [id, reason] : silent) {
        std::string sentence = fmt::format(
            "cannot reach the new server {} at {} ({}); correct its server line, or open that port "
            "in the firewall",
            id.value,
            to_string(quorum_address(own.members.servers.at(id))),
            reason
        );
        if (has_quorum) {
            found.notes.push_back(std::move(sentence));
        } else {
            found.object(check::peers, std::move(sentence));
        }
    }
}

preflight::member_checks checks_of(const findings& found, const follower_settings& settings) {
    preflight::member_checks made = preflight::all_passed("this server");
    if (!settings.server) {
        for (const check each :
             {check::peers, check::listeners, check::certificates, check::settings}) {
            made.has_passed.erase(each);
        }
    }
    if (settings.folder.data_directory.empty()) {
        made.has_passed.erase(check::disk_space);
    }
    for (const check each : found.incomplete) {
        made.has_passed.erase(each);
    }
    for (const check each : found.failed) {
        made.has_passed[each] = false;
    }
    return made;
}

void review_network(const switch_proof& view, const follower_settings& settings, findings& found) {
    for (const auto& [id, server] : view.members().servers) {
        if (view.state_of(id) == member_state::unreachable && is_voter(server)) {
            found.object(
                check::old_server,
                fmt::format(
                    "{0} does not answer, so it is unknown whether ZooKeeper server {1} runs. Open "
                    "that port in the firewall; if its host is switched off, say --dead {1} or "
                    "takeover.deadServers={1}",
                    to_string(election_address(server)),
                    id.value
                )
            );
        }
    }
    if (view.is_linked() && !view.members().servers.empty() && view.is_view_wrong()) {
        found.object(
            check::old_server,
            "ZooKeeper's servers are not found running at the addresses of its "
            "configuration, so their end could not be proved. Check that they run, "
            "and that no firewall rejects their ports"
        );
    }
    if (!settings.source.files &&
        is_quorum(view.members(), [&](server_id id) { return id == view.leader(); })) {
        found.object(
            check::old_server,
            "the leader is a quorum by itself and accepts writes until it ends, so "
            "conclaved switch cannot be used. Stop it, then run conclaved follow "
            "--finish --old-data with its files"
        );
    }
}

readiness_report check_readiness(const follower_settings& settings) {
    constexpr double mebibyte = 1 << 20;
    const sample taken = sampler{}.take(settings.source);
    const census& counted = taken.snapshot.counted;
    findings found = counted.review(settings.server);
    review_members(taken, settings, found);
    review_sessions(taken, found);
    const std::string version = ask_version(settings.source);
    review_servers(settings.source, version, found);
    review_exists(version, counted, settings, found);
    if (!settings.folder.data_directory.empty()) {
        review_directory(settings, counted, found);
    }
    std::string text = fmt::format(
        "ZooKeeper{}{}, {}\n"
        "{} nodes ({} ephemeral) with {:.1f} MiB, {} sessions; read in {} ms\n"
        "each new server needs up to {:.0f} MiB of disk for its copy, and {:.0f} MiB for its log\n"
        "expected pause: under 1 s, plus the time that it takes to stop the leader\n",
        version.empty() ? "" : " ",
        version,
        settings.source.files ? "standalone"
                              : fmt::format(
                                    "{} servers, leader {}, epoch {}",
                                    taken.members.servers.size(),
                                    to_string(taken.link.leader),
                                    taken.link.of_leader.value
                                ),
        counted.node_count,
        counted.ephemeral_count,
        static_cast<double>(counted.data_size) / mebibyte,
        taken.snapshot.sessions.size(),
        taken.duration.count(),
        std::ceil(static_cast<double>(copy_size_of(counted)) / mebibyte),
        std::ceil(static_cast<double>(settings.log_size) / mebibyte)
    );
    text += preflight::to_table(std::array{checks_of(found, settings)});
    for (const std::string& each : found.notes) {
        text += fmt::format("note: {}\n", each);
    }
    for (const std::string& each : found.objections) {
        text += fmt::format("problem: {}\n", each);
    }
    const bool is_ready = found.objections.empty();
    return {text + (is_ready ? "ready for a takeover\n" : "not ready for a takeover\n"), is_ready};
}

} // namespace conclave::takeover
