/// Keeps every member informed of the whole ensemble.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/admin/members/commit_times.hpp"
#include "server/ports/admin/members/ensemble_health.hpp"
#include "server/ports/admin/members/member_directory.hpp"

#include <functional>
#include <vector>

namespace conclave::admin {

/// The ensemble as one server sees it.
struct ensemble_view {
    replica::ensemble_status known;
    zxid applied;
    std::vector<member_condition> members;
    ensemble_health health;
};

/// Sends the report of this server to the other members and collects theirs. Owner: the server's
/// view; core thread only. The replica must outlive it.
class ensemble_watch {
public:
    using link_source = std::function<std::vector<link_facts>()>;

    ensemble_watch(
        core::server& server, link_source links, std::function<scrub_facts()> scrub, bytes version
    )
        : server_(server)
        , links_(std::move(links))
        , scrub_(std::move(scrub))
        , version_(std::move(version)) {}

    /// URL of the admin endpoint, with the address that it listens on; empty without one.
    void set_console(bytes url) { console_ = std::move(url); }

    /// Reports to the other members. To be called twice a second.
    void report(replica::instant now, std::vector<busy_client> busiest = {});

    /// Reads the reports that have arrived. Returns true once when this server begins to serve, and
    /// once for each member that has not heard from it. Cheap enough for the end of each batch.
    [[nodiscard]] bool needs_early_report();

    /// As of now: what has arrived since the last call is in it.
    [[nodiscard]] ensemble_view look(replica::instant now);

    /// Like `look`, but without the names of the members, so that it reads no rows.
    [[nodiscard]] ensemble_view assess(replica::instant now);

    /// As of the last `report` or `look`.
    [[nodiscard]] const member_directory& others() const { return others_; }

private:
    void read_reports();
    void collect(replica::instant now);
    [[nodiscard]] ensemble_facts facts_now(replica::instant now) const;
    [[nodiscard]] std::vector<client_report> next_clients();

    /// Of this server, if it leads.
    [[nodiscard]] std::vector<follower_report>
    followers_in(const replica::ensemble_status& known, replica::time_point now) const;

    core::server& server_;
    link_source links_;
    std::function<scrub_facts()> scrub_;
    bytes version_;
    bytes console_;
    member_directory others_;
    commit_times committed_;
    std::vector<zookeeper::connection_id> told_in_turn_; ///< connections, from `next_told_` on
    std::size_t next_told_ = 0;
    bool has_been_ready_ = false;
    bool has_served_ = false;
    bool is_report_due_ = false;
};

} // namespace conclave::admin
