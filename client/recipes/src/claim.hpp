/// What stands behind an `ownership`.
#pragma once

#include "client/recipes/src/attempt.hpp"
#include "client/recipes/src/heartbeat.hpp"

#include <conclave/recipes/ownership.hpp>

#include <boost/asio/steady_timer.hpp>

namespace conclave::recipes::detail {

/// One ephemeral node of ours, by which something is owned.
struct claim {
    claim(client::session session, std::string of_node, zxid created_at)
        : zk(std::move(session)), node(std::move(of_node)), token(created_at), owner(zk.key().id) {}

    client::session zk; ///< without a time limit
    std::string node;
    zxid token;
    session_id owner;
    /// Further nodes whose names begin with this may exist, because the answer to a creation was
    /// lost; empty if not. A path.
    std::string stray_prefix;
    /// Nobody else makes a node of this name, so what is there is ours.
    bool is_name_unique = true;
    bool is_released = false; ///< by this program
    bool is_lost = false;     ///< the node was seen to be gone, or to be another's
    bool is_watched = false;
    client::watch deletion; ///< sets `is_lost`
    std::optional<asio::steady_timer> watch_delay;

    /// Makes the ownership last only as long as a quorum confirms the session without a gap.
    void depend_on(std::shared_ptr<heartbeat> confirming) {
        lapse_count = confirming->lapse_count();
        beat = std::move(confirming);
    }

    std::shared_ptr<heartbeat>
        beat; ///< null after the release, and for a claim that excludes no other
    std::uint64_t lapse_count = 0; ///< of `beat`, at the acquisition
    bool is_in_queue = false;      ///< Its siblings are contenders, and one may be a rival.
    bool are_threats_watched = false;
    client::watch arrivals;
    std::optional<asio::steady_timer> listing_pause;
    std::string rival;  ///< the name of the node that has ended the ownership
    error_code forfeit; ///< why the ownership has ended although the node may exist
    /// The node stays after a forfeit, because its owner releases it when the work has ended.
    bool is_supervised = false;
    std::vector<std::weak_ptr<attempt<>>> awaiting_loss;
};

[[nodiscard]] bool is_held(const claim& which);

/// What an acquisition completes with that has come to this claim: an error if the session can have
/// ended meanwhile, such as in a process that was stopped and wakes with good news in its socket.
[[nodiscard]] error_code certainty_of(const claim& which);

/// Removes the node if it is still ours, and strays. Goes on as long as the session lives.
asio::awaitable<error_code> give_back(std::shared_ptr<claim> held);

} // namespace conclave::recipes::detail
