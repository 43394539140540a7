/// The writes of other servers that this server, as the leader, has received.
#pragma once

#include "server/core/replica/peer_message.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::replica {

/// Keeps the requests of each server in their order: a repeated one is recognised, a gap is
/// refused, and what cannot be proposed yet waits.
///
/// Invariant: each request is proposed once per epoch at most.
/// Owner: the replica; core thread only.
class forwarded_writes {
public:
    /// Leadership is over.
    void clear();

    /// A new epoch has begun: servers send again what is not in the history.
    void restart() { received_.clear(); }

    /// @return false if requests before this message are missing: the server will send all of them
    /// again
    [[nodiscard]] bool continues(server_id from, const forward_message& what);

    /// @return false if the request was received before
    [[nodiscard]] bool is_new(server_id from, const forwarded_request& what) const {
        return what.sequence > received_.at(from).newest;
    }

    void note_received(server_id from, const forwarded_request& what) {
        received_.at(from).newest = what.sequence;
    }

    // ---- messages that wait until this server may propose ----

    [[nodiscard]] bool has_held() const { return !held_.empty(); }

    void hold(server_id from, forward_message what) { held_.emplace_back(from, std::move(what)); }

    [[nodiscard]] std::vector<std::pair<server_id, forward_message>> take_held() {
        return std::exchange(held_, {});
    }

    // ---- proposed, not applied yet ----

    void on_proposed(std::size_t size);
    void on_applied(std::size_t size);

    [[nodiscard]] std::size_t count() const { return count_; }

    /// Bytes.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct received {
        std::uint64_t boot{};
        std::uint64_t newest{}; ///< sequence number
    };

    std::map<server_id, received> received_;
    std::vector<std::pair<server_id, forward_message>> held_;
    std::size_t count_ = 0;
    std::size_t size_ = 0;
};

} // namespace conclave::replica
