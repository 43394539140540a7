/// Measures the bandwidth of the links between the servers while writes are late (zab 2.12).
#pragma once

#include "server/core/replica/arrival_meter.hpp"
#include "server/core/replica/host.hpp"
#include "server/core/replica/peer_message.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace conclave::replica {

/// The links between followers are idle, so only a probe can show that one of them would be a
/// better leader. In a survey, each server measures the links that lead to it: the peer sends an
/// empty message and a padded one back to back, and the time between their arrivals depends on
/// neither the distance nor the queue before them. The padding grows until it takes a measurable
/// time, so that a slow link gets little of it.
///
/// Owner: the replica; core thread only.
class link_survey {
public:
    /// `owner` must outlive this.
    explicit link_survey(host& owner) : host_(owner) {}

    void on_link_up(server_id peer) {
        links_.erase(peer);
        links_.try_emplace(peer);
    }

    void on_link_down(server_id peer) { links_.erase(peer); }

    /// To be called for each message of a peer.
    void count_received(server_id from, std::size_t size);

    /// To be called again and again while writes are late. Surveys become rarer while that lasts.
    void begin_if_due() { begin(true); }

    void on_probe(server_id from, const probe_message& what);

    /// @return the result once the link is measured. The load is that since the previous survey,
    /// and the capacity is the higher one of both, because any hiccup lowers a measurement. The
    /// first survey reports no load, so it cannot blame a link.
    [[nodiscard]] std::optional<link_rate_message>
    on_padding(server_id from, const padding_message& what);

    /// @return a result for a link that is narrow and full, without a probe; see `arrival_meter`
    [[nodiscard]] std::optional<link_rate_message>
    on_arrival(server_id from, std::size_t size, time_point waited, time_point period);

    /// For how long the unfinished message of that peer has been arriving.
    [[nodiscard]] time_point message_time(server_id from) const;

    /// True if padding of that peer has been arriving for seconds. Its size was chosen for a link
    /// that has collapsed since, so it may keep all messages back for minutes.
    [[nodiscard]] bool is_blocked_by_padding(server_id from) const;

    /// True for some seconds after this or another server has found that writes are late.
    [[nodiscard]] bool is_under_way() const;

private:
    struct link {
        std::uint64_t received_size = 0; ///< since `measured_at`
        std::optional<time_point> measured_at;
        std::uint64_t capacity = 0; ///< as measured then
        bool is_probed = false;
        std::optional<time_point> padding_began{}; ///< until the padding has arrived
        arrival_meter arrivals{};
    };

    void begin(bool asks_others);

    host& host_;
    std::map<server_id, link> links_;
    std::optional<time_point> begun_at_;
    time_point under_way_until_{};
    time_point interval_{}; ///< until this server begins the next survey itself
};

} // namespace conclave::replica
