/// The other members as a server knows them, for operators.
#pragma once

#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/admin/members/member_report.hpp"

#include <conclave/function_ref.hpp>

#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace conclave::admin {

/// The contact of this server with another member.
struct member_contact {
    /// Reports come twice a second.
    static constexpr std::chrono::milliseconds silence_max{3000};

    /// True if a report has arrived lately.
    [[nodiscard]] bool is_heard(replica::time_point now) const {
        return is_linked && heard && now - *heard <= silence_max;
    }

    /// The same, but a new link and a release that sends no reports count as answering.
    [[nodiscard]] bool is_answering(replica::time_point now) const {
        return is_heard(now) || (is_linked && (!heard || now - changed <= silence_max));
    }

    bool is_linked = false;
    bool was_linked = false;                    ///< since this server started
    replica::time_point changed{};              ///< when `is_linked` last did
    std::optional<replica::time_point> heard{}; ///< its last report
    member_report last;                         ///< without its clients
};

/// The server that a client is connected to, and from where.
struct client_place {
    server_id server;
    bytes address;
    replica::time_point heard{};
    bool is_outdated = false; ///< no recent report has named the client
};

/// A link to another member has ended, or is there again.
struct contact_change {
    std::int64_t wall_ms = 0;
    server_id id;
    bool is_linked = false;
};

/// The last reports of the other members, and where their clients are.
///
/// Time is given, never read. Everything is bounded: clients beyond `client_count_max` are not
/// kept. Owner: the server's view; core thread only.
class member_directory {
public:
    static constexpr std::size_t client_count_max = 20'000;
    static constexpr std::size_t change_count_max = 64;

    /// A client of which no report has told for so long is forgotten. Each server tells of all its
    /// clients within half of it.
    static constexpr std::chrono::seconds client_memory{90};

    /// A report of another member. Any other content is ignored.
    void learn(const replica::heard_report& what);

    /// How the links are now. Members without a link are those that are missing, too.
    void follow(const std::vector<link_facts>& links, replica::instant now);

    /// Forgets the clients that no recent report has named. The last place stays while `matters`.
    void forget_old_clients(replica::time_point now, function_ref<bool(session_id)> matters);

    /// Also returns an outdated place; null if there is none.
    [[nodiscard]] const client_place* last_place_of(session_id session) const;

    /// Null if there has never been a link.
    [[nodiscard]] const member_contact* find(server_id id) const;

    /// Null if no other server has told of the session lately.
    [[nodiscard]] const client_place* place_of(session_id session) const;

    [[nodiscard]] const std::deque<contact_change>& changes() const { return changes_; }

private:
    std::map<server_id, member_contact> members_;
    std::unordered_map<session_id, client_place> clients_;
    std::deque<contact_change> changes_;
    replica::time_point forget_due_{};
};

} // namespace conclave::admin
