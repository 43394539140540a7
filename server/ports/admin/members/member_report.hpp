/// The report that each server of an ensemble sends to the others about itself
/// (docs/formats/peer-messages.md, "Report"), so that operators see the whole ensemble at any of
/// them.
#pragma once

#include "server/core/status.hpp"

#include <optional>
#include <vector>

namespace conclave::admin {

/// A follower, as its leader sees it.
struct follower_report {
    /// A follower that lacks more than this is behind.
    static constexpr std::int64_t behind_ms_max = 1000;

    server_id id;
    std::int64_t lag_transactions{};
    std::int64_t behind_ms{}; ///< 0: it has everything that is committed
    // These two are at the end of the report, and 0 in that of a release before 0.5.0.
    std::int64_t acknowledge_ms{};
    std::int64_t round_trip_ms{};

    static void fields(auto& archive, auto& record) {
        archive(record.id, record.lag_transactions, record.behind_ms);
    }

    friend bool operator==(const follower_report&, const follower_report&) = default;
};

/// A client that is connected to the sender.
struct client_report {
    session_id session;
    bytes address; ///< "10.0.0.1:5000"

    static void fields(auto& archive, auto& record) { archive(record.session, record.address); }

    friend bool operator==(const client_report&, const client_report&) = default;
};

/// One of the busiest clients of the sender. It has no prefix, because names may be protected.
struct busy_client {
    bytes address;
    session_id session;
    std::int64_t core_percent{};
    std::int64_t operations_per_s{};
    bytes tenant{}; ///< empty: `default`

    static void fields(auto& archive, auto& record) {
        archive(record.address, record.session, record.core_percent, record.operations_per_s);
        archive(record.tenant);
    }

    friend bool operator==(const busy_client&, const busy_client&) = default;
};

/// The ability of the sender to serve. Releases before 0.5.0 do not report it.
struct fitness_report {
    replica::availability available = replica::availability::serving;
    zab::pace disk_pace = zab::pace::keeps_up;
    bool is_input_stalled = false;
    std::int64_t overdue_checkpoint_ms = 0;
    std::int64_t paused_ms = 0;

    friend bool operator==(const fitness_report&, const fitness_report&) = default;
};

[[nodiscard]] inline fitness_report
fitness_of(const replica::ensemble_status& own, bytes_view input_stall) {
    return {
        own.available,
        own.disk_pace,
        !input_stall.empty(),
        own.overdue_checkpoint_ms,
        own.paused_ms};
}

/// Later versions add fields at the end, which earlier ones ignore.
struct member_report {
    zab::role role{};
    server_id leader; ///< none without one
    epoch promised;
    zxid logged;
    zxid applied;
    bool is_impaired{}; ///< its disk is full
    std::int64_t started_wall_ms{};
    std::int64_t connection_count{};
    bytes console; ///< URL of its admin endpoint, with the address it listens on; empty without one
    bytes version;
    std::vector<follower_report> followers; ///< of a leader
    std::vector<client_report> clients;     ///< some of them; all of them in turn
    bool is_witness{};
    bytes etcd_member; ///< see `etcd::service::introduction`
    fitness_report fitness;
    std::vector<server_id> heard;     ///< the members whose reports reach the sender
    std::vector<busy_client> busiest; ///< after all fields, and missing in a report of 0.5.0

    static void fields(auto& archive, auto& record) {
        auto role = static_cast<std::uint8_t>(record.role);
        auto available = static_cast<std::uint8_t>(record.fitness.available);
        auto disk_pace = static_cast<std::uint8_t>(record.fitness.disk_pace);
        archive(
            role,
            record.leader,
            record.promised,
            record.logged,
            record.applied,
            record.is_impaired,
            record.started_wall_ms,
            record.connection_count,
            record.console,
            record.version,
            record.followers,
            record.clients,
            record.is_witness,
            record.etcd_member,
            available,
            disk_pace,
            record.fitness.is_input_stalled
        );
        for (auto& each : record.followers) {
            archive(each.acknowledge_ms, each.round_trip_ms);
        }
        archive(record.fitness.overdue_checkpoint_ms, record.fitness.paused_ms, record.heard);
        if constexpr (!std::is_const_v<std::remove_reference_t<decltype(record)>>) {
            record.role = static_cast<zab::role>(role);
            record.fitness.available = static_cast<replica::availability>(available);
            record.fitness.disk_pace = static_cast<zab::pace>(disk_pace);
        }
    }

    friend bool operator==(const member_report&, const member_report&) = default;
};

[[nodiscard]] bytes encode(const member_report& from);

/// @return nothing if the content is not a report
[[nodiscard]] std::optional<member_report> decode_member_report(bytes_view content);

/// Where a browser finds the console of another member, which listens at `console`. The host of a
/// member that listens on all its addresses is that of its server line. Empty if it listens for its
/// own machine only, and `own_address` is the server line of another machine.
[[nodiscard]] bytes
reachable_console(bytes_view console, bytes_view member_address, bytes_view own_address);

} // namespace conclave::admin
