/// Remembers the members that hold the data of another ensemble.
#pragma once

#include "server/core/replica/instant.hpp"

#include <conclave/types.hpp>

#include <chrono>
#include <map>
#include <utility>

namespace conclave::replica {

/// The handshake with another server has ended without a link.
struct link_refusal {
    bool is_member = true; ///< it was dialed; a server that dials in can claim any id
    bool may_have_data = true;
    bool is_other_ensemble = false;
    bytes sentence; ///< for the operator
};

/// Clients that reach both ensembles see different data by chance, so the server is not ready
/// meanwhile. Members without a link are dialed every second. A finding therefore expires soon
/// after the operator has stopped the other server.
///
/// Owner: the replica; core thread only.
class second_ensemble {
public:
    void note(server_id member, bytes sentence, time_point now) {
        constexpr std::chrono::seconds lifetime{5};
        found_[member] = {std::move(sentence), now + lifetime};
    }

    void forget(server_id member) { found_.erase(member); }

    /// Returns the sentence about one such member; empty if there is none.
    [[nodiscard]] bytes_view describe(time_point now) const {
        for (const auto& [member, each] : found_) {
            if (now < each.expires) {
                return each.sentence;
            }
        }
        return {};
    }

private:
    struct finding {
        bytes sentence;
        time_point expires{};
    };

    std::map<server_id, finding> found_;
};

} // namespace conclave::replica
