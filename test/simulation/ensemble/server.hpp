/// One simulated server: a whole replica, its disk, its clocks, and what is on its way to it.
#pragma once

#include "server/core/server.hpp"
#include "test/simulation/core/record_log.hpp"
#include "test/simulation/ensemble/lasting_faults.hpp"
#include "test/simulation/ensemble/random.hpp"
#include "test/simulation/ensemble/subject.hpp"
#include "test/support/memory_tables.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace conclave::ensemble {

/// A snapshot that another server receives.
struct outgoing_snapshot {
    zab::attachment number;
    bytes content;
};

/// A snapshot that comes in, as far as it is here.
struct incoming_snapshot {
    zab::attachment number;
    bytes content;
};

/// A snapshot that is whole and durable, beside the state that is still in use.
struct stored_snapshot {
    zab::position of;
    test::memory_tables tables;
};

using row_name = std::pair<rows::table, bytes>;

inline constexpr bytes_view damage_text = "a row is damaged";

struct server {
    server_id id;
    std::uint64_t boot = 0; ///< 0: it does not run
    subject tested;

    // What survives a crash.
    simulation::record_log log;
    test::memory_tables tables;
    zab::storage_id storage;
    bool may_found = true; ///< its disk is empty because it is new
    std::optional<stored_snapshot> to_install;
    std::optional<row_name> damaged_row;
    simulation::record_log log_set_aside; ///< by its last quarantine
    machine_faults faults;

    // What does not.
    std::unique_ptr<core::server> running;
    bool is_witness = false;
    bool had_full_disk = false; ///< at some time in this batch
    bool has_full_disk = false;
    test::memory_tables witness_tables;
    std::deque<simulation::record_log::operation> writing;
    bool is_writing = false;
    std::shared_ptr<const rows::change_set> checkpoint; ///< being written
    bool is_flush_due = false;
    std::set<row_name> requested_rows; ///< for the next report of the disk
    std::set<row_name> fetched_rows;
    bool is_stopping = false;                ///< an operator has begun an orderly stop
    std::deque<std::function<void()>> inbox; ///< came while it was paused
    std::map<server_id, outgoing_snapshot> snapshots_out;
    std::optional<incoming_snapshot> snapshot_in;
    nanoseconds newest_piece{};        ///< when the piece that came last will be stored
    std::set<std::uint64_t> held_back; ///< connections with frames that it did not want yet

    // Clocks.
    double clock_rate = 1;
    nanoseconds clock_ahead{};
    std::int64_t wall_ahead_ms = 0;
    nanoseconds armed_for = nanoseconds::max();
    nanoseconds paused_until{};

    // What its world saw of it.
    zxid applied_seen;
    bool was_leading = false;
    bool was_serving = false;
    bool has_served = false;                   ///< since its start
    nanoseconds not_serving_since{};           ///< its own clock
    nanoseconds leading_since{};               ///< its own clock
    std::map<session_id, nanoseconds> touched; ///< as leader: signs of life that reached it
    std::map<bytes, nanoseconds> written; ///< when it saw the newest write of a node; its own clock

    [[nodiscard]] const zookeeper::service& zookeeper() const { return tested.zookeeper(*running); }

    [[nodiscard]] const etcd::service& etcd() const { return tested.etcd(*running); }

    /// False while it must refuse the clients of the subject.
    [[nodiscard]] bool has_subject() const {
        return tested.name.empty() || running->tenants().find(tested.name) != nullptr;
    }

    [[nodiscard]] bool is_running() const { return boot != 0; }

    [[nodiscard]] test::memory_tables& open_tables() {
        return is_witness ? witness_tables : tables;
    }
};

} // namespace conclave::ensemble
