/// The listening sockets of this server for the others of its ensemble.
#pragma once

#include "server/ports/net/peers/peer_complaints.hpp"
#include "server/ports/net/peers/peer_listener.hpp"
#include "server/ports/net/peers/peer_settings.hpp"
#include "server/ports/net/sockets/name_lookup.hpp"

#include <memory>
#include <string>
#include <vector>

namespace conclave::net {

/// Listens on the wanted addresses, and tries again where it cannot. A name that is not known and
/// an address that this machine does not have are waited for without end: both may come (a
/// container's name, an interface that starts late), and until then this server can dial the
/// others. A port that is taken ends the server after `listen_attempt_count_max` attempts, unless
/// it has ever listened.
///
/// A socket is opened once, however many wanted addresses lead to it; one that nobody wants any
/// more stays open until a wanted one is.
///
/// One thread; kept alive by what it waits for. It makes no call after `stop`.
class peer_listeners final : public std::enable_shared_from_this<peer_listeners> {
public:
    peer_listeners(
        asio::io_context& context,
        const peer_network_settings& configured,
        peer_listener::accepted on_accepted
    );
    peer_listeners(const peer_listeners&) = delete;
    peer_listeners& operator=(const peer_listeners&) = delete;

    /// Where to listen from now on; accepted connections stay. Literals are bound before this
    /// returns.
    /// @throws std::runtime_error with a sentence for the operator, when a port is taken and it was
    /// the last attempt. Later attempts throw out of the context's `run`.
    void set(const std::vector<listen_address>& at);

    void stop();

    [[nodiscard]] std::vector<tcp::endpoint> local_endpoints() const;

    /// Why no server can dial in at a wanted address; empty if one can.
    [[nodiscard]] std::string trouble() const;

private:
    using clock = std::chrono::steady_clock;
    using listener_pointer = std::shared_ptr<peer_listener>;

    /// A wanted address, and the sockets that take its connections.
    struct place {
        listen_address at;
        std::vector<listener_pointer> listeners;
        std::string problem; ///< of the last attempt; empty if all went well
        std::string logged_problem;
        std::uint32_t taken_count = 0;         ///< attempts that found the port taken
        std::unique_ptr<name_lookup> lookup{}; ///< null unless one is under way
    };

    using place_pointer = std::shared_ptr<place>;

    void try_to_listen(const place_pointer& which);
    void look_up(const place_pointer& which);
    void listen_on_path(place& which);
    void listen_on(place& which, const std::vector<tcp::endpoint>& found);
    [[nodiscard]] error_code add_listener(place& which, const tcp::endpoint& at);
    [[nodiscard]] listener_pointer open(tcp::endpoint at, error_code& failed);
    [[nodiscard]] std::vector<listener_pointer> in_the_way_of(const tcp::endpoint& at) const;
    void replace(const listener_pointer& old, const listener_pointer& by);
    void on_tried();
    void close_unwanted();
    void log_problems();
    void give_up_taken_ports() const;
    void try_again_later();

    [[nodiscard]] bool is_reachable() const;
    [[nodiscard]] bool is_complete() const;

    asio::io_context& context_;
    peer_limits limits_;
    std::uint32_t attempt_count_max_;
    peer_listener::accepted on_accepted_;
    peer_complaints complaints_;
    timer retry_;
    std::vector<place_pointer> places_;       ///< those that are wanted
    std::vector<listener_pointer> listeners_; ///< all that are open
    clock::time_point warning_due_;           ///< while no server can dial in
    bool has_listened_ = false;
    bool is_stopped_ = false;
};

} // namespace conclave::net
