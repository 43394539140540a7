/// The links to the other servers, joined to the replica.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/net/peers/frame_pieces.hpp"
#include "server/ports/net/peers/peer_addresses.hpp"
#include "server/ports/net/peers/peer_network.hpp"

#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace conclave::net {

/// Hands what links bring to the replica and what the replica says to the links. Core thread only;
/// everything given must outlive it.
class ensemble_links final : private peer_events {
public:
    /// `open_batch` is called before each input and gives its time.
    ensemble_links(
        asio::io_context& context,
        peer_network_settings configured,
        peer_addresses addresses,
        core::server& server,
        std::function<replica::instant()> open_batch,
        peer_stream_factory make_stream = make_plain_stream
    );

    /// `keep` is called when this server, while it is empty, first meets one with data.
    void on_data_met(std::function<void()> keep) { keep_data_met_ = std::move(keep); }

    /// Listens and dials, from now on.
    /// @throws std::runtime_error with a sentence for the operator
    void start();

    /// Called at the end of each batch of inputs. Dials and listens as the members that the replica
    /// has in its log and the configuration say together: see `peer_addresses`.
    void follow_members();

    /// See `peer_addresses::declare`.
    void declare(const std::vector<peer_endpoint>& declared);

    /// Sends frames, each in its order; what has no link is dropped. To be called at the end of
    /// each batch of inputs, also without frames.
    void deliver(std::vector<replica::peer_output>& frames);

    /// Closes all links. The peers are dialed again.
    void reset_all();

    void stop() { network_.stop(); }

    [[nodiscard]] const peer_network& network() const { return network_; }

private:
    struct link {
        link_generation generation;
        piece_joiner incoming;
    };

    void on_link_up(server_id peer, link_generation generation) override;
    void on_link_down(server_id peer, link_generation generation, link_loss how) override;
    void on_peer_frame(server_id peer, link_generation generation, bytes_view frame) override;
    void
    on_peer_traffic(server_id peer, std::size_t size, std::chrono::nanoseconds waited) override;
    void on_dial_refused(server_id peer) override;
    void on_link_refused(server_id peer, const replica::link_refusal& why) override;
    void on_writable(server_id peer, link_generation generation) override;

    void send(const link& on, replica::peer_output what);
    [[nodiscard]] bool receive(server_id from, bytes_view frame);
    void meet_data();
    void adopt_cluster();
    void use_addresses();

    peer_addresses addresses_;
    std::pair<zxid, bool> followed_; ///< the members that the network knows, and whether both sides
    std::map<server_id, bytes> invited_; ///< as the network knows them
    core::server& replica_;
    std::function<replica::instant()> open_batch_;
    std::function<void()> keep_data_met_;
    std::size_t frame_size_max_;
    peer_network network_;
    std::map<server_id, link> links_;
    bool is_cluster_known_ = false;
};

} // namespace conclave::net
