/// Watches whether the servers of the old ensemble run.
#pragma once

#include "server/tools/from_zookeeper/takeover/inbox.hpp"
#include "server/tools/from_zookeeper/takeover/renumbering.hpp"
#include "server/tools/from_zookeeper/takeover/settings.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

namespace conclave::takeover {

/// The reason for each server.
using unreachable_servers = std::map<server_id, std::string>;

/// Lets the learner and the watches react to each other while the follower is busy.
struct link_hints {
    std::atomic<server_id> leader;  ///< that the learner follows
    std::atomic<server_id> rival;   ///< another server that leads, so one of the two is deposed
    std::atomic<instant> last_stop; ///< of any member; echoes are frequent for a while after it
    /// The new servers have addresses of the old ones, so they cannot run while ZooKeeper does.
    std::atomic<bool> shares_hosts;
    std::atomic<std::int64_t> running_new_server{-1}; ///< the id of another one; -1: none
    std::mutex mutex;                                 ///< guards the next members
    unreachable_servers new_peers;
    renumbering new_ids;                ///< of ZooKeeper's servers
    std::optional<std::string> version; ///< see `ask_version`; nothing until it was asked
};

/// Returns the release of ZooKeeper, such as "3.8.0", or an empty text if no server tells it.
[[nodiscard]] std::string ask_version(const source_settings& source);

/// Finds out once whether a server runs.
[[nodiscard]] member_state
probe_member(server_id id, const ensemble_server& server, const source_settings& source);

/// Starts a thread for each member that posts `event::member_seen`. It keeps a connection to the
/// election port open, as an observer does, and so notices the end of the process at once. It sends
/// no vote. `source`, `hints` and `to` must outlive the threads.
[[nodiscard]] std::vector<std::jthread> watch_members(
    const server_list& members, const source_settings& source, link_hints& hints, inbox& to
);

/// Finds out once which of the other new servers have stopped following and run as servers.
[[nodiscard]] std::set<server_id> running_new_servers(const new_server& own);

/// Dials the port on which each other new server will listen. A refused connection counts as a
/// success, because nothing listens there before the switch. `settings` must have a server.
/// @param reached  is left out: ZooKeeper's leader on that port would log an error for the
/// connection
[[nodiscard]] unreachable_servers
unreachable_new_servers(const follower_settings& settings, server_id reached);

/// Starts a thread that posts `event::left_behind` if a quorum of the other new servers runs and
/// ZooKeeper does not, and notes in `hints` if any of them runs. `settings` must have a server, and
/// the arguments must outlive the thread.
[[nodiscard]] std::jthread
watch_new_servers(const follower_settings& settings, link_hints& hints, inbox& to);

} // namespace conclave::takeover
