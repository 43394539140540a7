/// The servers outside of the membership that may link with this one.
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/zab/membership.hpp"

#include <map>
#include <optional>

namespace conclave::replica {

/// A link carries all data, so an authorized party must have named the server: a
/// client in a reconfiguration, or another member in a membership that this server has missed.
///
/// Owner: `member_changes`; core thread only.
class newcomers {
public:
    /// That server has asked for a link in vain.
    void note_refusal(server_id of, time_point now);

    /// Invites the servers of `wanted` that have just been refused, so that they can catch up.
    /// @return true while a reconfiguration should wait for one that is not ready
    [[nodiscard]] bool
    invite(const zab::membership& wanted, function_ref<bool(server_id)> is_ready, time_point now);

    /// Ends the invitations that are old, and those of servers that have become members.
    void review(const zab::membership_state& members, time_point now);

    /// The `server.N` lines of the invited servers, which this one dials.
    [[nodiscard]] std::map<server_id, bytes> invited() const;

    /// Keeps the newest membership that another server has in its log.
    void learn(zab::membership of_other);

    /// Returns the `server.N` line of that server in a newer membership than `own_version`.
    [[nodiscard]] std::optional<bytes> newer_line_of(server_id peer, zxid own_version) const;

private:
    struct invitation {
        bytes line;
        time_point since;
    };

    std::map<server_id, time_point> refused_;
    std::map<server_id, invitation> invited_;
    zab::membership newest_;
};

} // namespace conclave::replica
