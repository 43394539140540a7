/// The servers outside of the membership that may link with this one.
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/zab/membership.hpp"

#include <map>
#include <vector>

namespace conclave::replica {

/// A link carries all data, so somebody with the right to do so must have named the server: a
/// client in a reconfiguration, or another member in a membership that this server has missed.
///
/// Owner: `member_changes`; core thread only.
class newcomers {
public:
    /// That server has asked for a link in vain.
    void note_refusal(server_id of, time_point now);

    /// Admits the servers of `wanted` that have just been refused, so that they can catch up.
    /// @return true while a reconfiguration should wait for them
    [[nodiscard]] bool invite(const zab::membership& wanted, time_point now);

    /// Keeps the newest membership that another server has in its log.
    void learn(zab::membership of_other);

    /// Returns the `server.N` lines by which that server is expected.
    /// @param own_version  of the membership in the own log, which outdates what others have told
    [[nodiscard]] std::vector<bytes>
    lines_of(server_id peer, zxid own_version, time_point now) const;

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
