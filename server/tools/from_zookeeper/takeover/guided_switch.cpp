#include "server/tools/from_zookeeper/takeover/guided_switch.hpp"

#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_zookeeper/takeover/discovery.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <conclave/endpoint_text.hpp>
#include <conclave/function_ref.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <sys/wait.h>
#include <thread>

namespace conclave::takeover {

namespace {

using namespace std::chrono_literals;

void say(const std::string& line) {
    fmt::print("{}\n", line);
    std::fflush(stdout);
}

/// The host comes from the network, so it must be a plain name before a shell sees it.
std::string command_for(std::string pattern, const old_server_status& server) {
    const std::pair<std::string_view, std::string> values[] = {
        {"{id}", std::to_string(server.id)}, {"{host}", or_refuse(text::parse_host(server.host))}};
    for (const auto& [name, value] : values) {
        for (auto at = pattern.find(name); at != std::string::npos; at = pattern.find(name, at)) {
            pattern.replace(at, name.size(), value);
        }
    }
    return pattern;
}

bool has_proof(const status& of) {
    return of.state == "proved" || of.state == "finished";
}

class guide {
public:
    explicit guide(const switch_order& order) : order_(order) {
        for (const switched_server& each : order.servers) {
            initial_.push_back(or_refuse(each.ask()));
        }
        current_ = initial_;
    }

    void run() {
        const auto is_leftover = [](const status& each) {
            return each.state == "finished" && !each.objections.empty();
        };
        // Only a follower whose ZooKeeper still has a quorum names a next step when it is ready.
        const auto sees_writes = [](const status& each) {
            return each.is_ready && !each.next_step.empty();
        };
        if (count(is_leftover) > 0 || (!none_is("finished") && count(sees_writes) > 0)) {
            refuse(
                "nothing was switched: a new server has data of an earlier takeover\n{}",
                describe_servers()
            );
        }
        if (all_are("finished")) {
            return say("the takeover is finished already");
        }
        check_coverage();
        if (std::none_of(current_.begin(), current_.end(), has_proof)) {
            await_readiness();
            compare_ensembles();
            compare_copies();
            end_writes();
        }
        const auto paused_at = std::chrono::steady_clock::now();
        await_proof();
        stop_remaining_servers();
        finish();
        if (await_service()) {
            const auto pause = std::chrono::steady_clock::now() - paused_at;
            say(fmt::format("Conclave serves after a pause of {} ms", pause / 1ms));
        }
        say("mask the units of the ZooKeeper servers, so that none starts again");
    }

private:
    /// A server that does not answer gets an empty state.
    void refresh() {
        for (std::size_t index = 0; index < current_.size(); ++index) {
            auto answer = order_.servers[index].ask();
            current_[index] = answer ? std::move(*answer) : status{};
            if (!answer) {
                current_[index].summary = answer.error();
            }
        }
    }

    bool await(std::chrono::milliseconds patience, function_ref<bool()> condition) {
        const auto deadline = std::chrono::steady_clock::now() + patience;
        for (refresh(); !condition(); refresh()) {
            if (std::chrono::steady_clock::now() > deadline) {
                return false;
            }
            std::this_thread::sleep_for(5ms);
        }
        return true;
    }

    [[nodiscard]] std::size_t count(const auto& matches) const {
        return static_cast<std::size_t>(std::count_if(current_.begin(), current_.end(), matches));
    }

    [[nodiscard]] bool all_are(std::string_view state) const {
        return count([&](const status& each) { return each.state == state; }) == current_.size();
    }

    [[nodiscard]] bool none_is(std::string_view state) const {
        return count([&](const status& each) { return each.state == state; }) == 0;
    }

    /// The status of any server that still watches the old ones.
    [[nodiscard]] const status& view() const {
        const auto found = std::find_if(current_.begin(), current_.end(), [](const status& each) {
            return !each.old_servers.empty();
        });
        return found == current_.end() ? current_.front() : *found;
    }

    [[nodiscard]] std::string describe_servers() const {
        std::string text;
        for (std::size_t index = 0; index < current_.size(); ++index) {
            text += fmt::format("\n{}: {}", order_.servers[index].name, to_text(current_[index]));
        }
        return text;
    }

    void check_coverage() const {
        for (const std::int64_t id : view().new_voters) {
            const bool is_named =
                count([&](const status& each) { return each.server_id == id; }) > 0;
            if (!is_named && !order_.is_partial && none_is("finished")) {
                refuse(
                    "the new server {} is not among those named, so its readiness is unknown. Add "
                    "its admin endpoint (HOST:PORT), or check it with conclaved follow --status "
                    "and say --only-these",
                    id
                );
            }
        }
        if (view().state == "following" && view().old_servers.empty()) {
            refuse("the follower does not know ZooKeeper's port. Stop ZooKeeper, then run "
                   "conclaved follow --finish");
        }
    }

    void await_readiness() {
        const auto is_ready = [](const status& each) {
            return each.is_ready;
        };
        if (!await(10s, [&] { return count(is_ready) == current_.size(); })) {
            refuse("nothing was switched: not every new server is ready\n{}", describe_servers());
        }
    }

    /// Otherwise the servers would elect no leader, or each would serve a tree of its own.
    void compare_ensembles() const {
        for (std::size_t one = 0; one < current_.size(); ++one) {
            for (std::size_t other = 0; other < one; ++other) {
                const std::string& left = current_[other].new_ensemble;
                const std::string& right = current_[one].new_ensemble;
                const bool agree = left.starts_with(right) || right.starts_with(left);
                if (!agree || (left == standalone_text && right == standalone_text)) {
                    refuse(
                        "nothing was switched: {} ({}) and {} ({}) would not form one ensemble. "
                        "Give all new servers the same server.N lines and sslQuorum",
                        order_.servers[other].name,
                        left,
                        order_.servers[one].name,
                        right
                    );
                }
            }
        }
    }

    /// Servers with different copies would refuse to form an ensemble, and that must show before
    /// ZooKeeper is stopped. The copies change all the time, so digests are gathered until all
    /// servers have reported one for the same zxid.
    void compare_copies() {
        std::map<std::string, std::map<std::size_t, std::string>> digests_by_zxid;
        std::string common;
        const bool is_found = await(60s, [&] {
            for (std::size_t index = 0; index < current_.size(); ++index) {
                for (const auto& [at, digest] : current_[index].digests) {
                    digests_by_zxid[at][index] = digest;
                    common = digests_by_zxid[at].size() == current_.size() ? at : common;
                }
            }
            return !common.empty();
        });
        if (!is_found) {
            refuse(
                "nothing was switched: the new servers follow different ensembles\n{}",
                describe_servers()
            );
        }
        for (const auto& [index, digest] : digests_by_zxid[common]) {
            if (digest != digests_by_zxid[common][0]) {
                refuse(
                    "nothing was switched: the copies of {} and {} differ at zxid {}. Check that "
                    "both follow the same ensemble, and let them begin again with --fresh",
                    order_.servers.front().name,
                    order_.servers[index].name,
                    common
                );
            }
        }
        say(fmt::format(
            "the new servers ({}) are ready and have the same data at zxid {}",
            current_.size(),
            common
        ));
    }

    /// A leader checks its quorum right before a ping, so a stop just after one leaves the most
    /// time for the proof. Waiting for two also lets clients of the last stopped server reconnect.
    void await_pings() {
        const std::int64_t before = view().ping_count;
        if (!order_.stop_command.empty() && view().old_servers.size() > 1) {
            await(10s, [&] { return view().ping_count >= before + 2; });
        }
    }

    void end_writes() {
        for (bool is_last = false; !is_last;) {
            await_pings();
            await_readiness();
            const status now = view();
            is_last = now.stop_ends_writes || now.stop_next < 0;
            for (const old_server_status& each : now.old_servers) {
                if (each.id == now.stop_next) {
                    stop(
                        each, is_last ? "; this ends the writes, so be ready for the next step" : ""
                    );
                    await_stop(each.id);
                }
            }
        }
    }

    /// The command runs in the background, because it may return long after the server has ended.
    void stop(const old_server_status& server, std::string_view remark) {
        if (order_.stop_command.empty()) {
            return say(fmt::format("stop ZooKeeper {} now{}", to_text(server), remark));
        }
        const std::string command = command_for(order_.stop_command, server);
        say(fmt::format("stopping ZooKeeper {}: {}", to_text(server), command));
        commands_[server.id] =
            std::async(std::launch::async, [command] { return std::system(command.c_str()); });
    }

    void await_stop(std::uint32_t id) {
        const auto is_stopped = [&] {
            const auto& servers = view().old_servers;
            return std::all_of(servers.begin(), servers.end(), [&](const old_server_status& each) {
                return each.id != id || each.state == "stopped";
            });
        };
        while (!await(100ms, is_stopped)) {
            std::future<int>& command = commands_[id];
            if (!command.valid() || command.wait_for(0s) != std::future_status::ready) {
                continue;
            }
            const int ended = command.get();
            if (!await(ended == 0 ? 60s : 1s, is_stopped)) {
                refuse(
                    "ZooKeeper server {} is not seen stopped, and the command of --stop has ended "
                    "with exit code {}. Stop the server by hand, then run conclaved switch again",
                    id,
                    WEXITSTATUS(ended)
                );
            }
        }
    }

    /// A server without a proof can join the others later, so a majority is enough.
    void await_proof() {
        const auto has_majority = [&] {
            return 2 * count(has_proof) > current_.size();
        };
        await(30s, [&] { return has_majority() || (none_is("following") && none_is("")); });
        if (!has_majority()) {
            refuse(
                "ZooKeeper's leader ended before a majority of the new servers could prove their "
                "copies\n{}",
                describe_servers()
            );
        }
        await(200ms, [&] { return none_is("following"); });
        say("proved: the new servers have every write that ZooKeeper acknowledged");
    }

    void stop_remaining_servers() {
        std::vector<old_server_status> running = view().old_servers;
        std::erase_if(running, [](const auto& each) { return each.state != "running"; });
        for (const old_server_status& each : running) {
            stop(each, ": clients are waiting");
        }
        for (const old_server_status& each : running) {
            await_stop(each.id);
        }
    }

    void finish() {
        std::map<std::string, std::future<std::string>> reports;
        for (std::size_t index = 0; index < current_.size(); ++index) {
            const switched_server& server = order_.servers[index];
            if (initial_[index].is_automatic) {
                continue;
            }
            if (!has_proof(current_[index])) {
                say(server.name + " has no proof; start it with an empty directory after the others"
                );
            } else if (server.finish) {
                reports[server.name] = std::async(std::launch::async, server.finish);
            } else {
                say(fmt::format("run conclaved follow --finish on {} now", server.host));
            }
        }
        for (auto& [name, report] : reports) {
            say(fmt::format("{}: {}", name, report.get()));
        }
    }

    /// @return false if no follower knows a client port to ask
    bool await_service() {
        std::vector<endpoint> ports;
        for (std::size_t index = 0; index < initial_.size(); ++index) {
            if (auto port = parse_endpoint(initial_[index].client_address, 0)) {
                const bool is_any = fence::is_wildcard(port->host);
                ports.push_back({is_any ? order_.servers[index].host : port->host, port->port});
            }
        }
        if (ports.empty()) {
            say("start the new servers now, unless they were following with their configuration");
            return false;
        }
        const auto serves = [](const endpoint& port) {
            const auto answer = ask_word(port, "srvr");
            return answer && is_from_conclave(*answer);
        };
        if (!await(60s, [&] { return std::any_of(ports.begin(), ports.end(), serves); })) {
            refuse("the new servers do not serve; see their logs\n{}", describe_servers());
        }
        return true;
    }

    const switch_order& order_;
    std::vector<status> initial_; ///< in the order of the servers, as `current_`
    std::vector<status> current_;
    std::map<std::uint32_t, std::future<int>> commands_; ///< by the old server that they stop
};

} // namespace

void guide_switch(const switch_order& order) {
    guide{order}.run();
}

} // namespace conclave::takeover
