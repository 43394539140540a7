/// Delivers the history of a running ZooKeeper as events: `members`, perhaps a `snapshot`, the
/// transactions after it, `linked`, and then new transactions and echoes until `unlinked`.
#pragma once

#include "server/tools/from_zookeeper/takeover/inbox.hpp"
#include "server/tools/from_zookeeper/takeover/learner_protocol.hpp"
#include "server/tools/from_zookeeper/takeover/member_watch.hpp"

#include <filesystem>
#include <thread>

namespace conclave::takeover {

/// How long a command waits for its first link. An election of ZooKeeper takes less.
inline constexpr std::chrono::seconds first_link_patience{5};

/// The references must outlive the thread of the source.
struct source_task {
    const source_settings& settings;
    link_hints& hints;
    inbox& to;
    std::optional<copy_position> copy{}; ///< nothing: a snapshot is needed
    server_list members{};               ///< of the ensemble that the copy comes from
    std::filesystem::path spool{};       ///< a folder for snapshots; empty: only count their nodes
};

/// Starts a thread that runs one of the functions below, and posts their exception as `failed`.
[[nodiscard]] std::jthread start_source(source_task task);

/// Follows each leader of an ensemble, as an observer that is in no configuration.
void follow_ensemble(source_task& task, const std::stop_token& stop);

/// Follows a standalone server by reading its log while the server writes it.
void follow_files(source_task& task, const std::stop_token& stop);

} // namespace conclave::takeover
