#include "server/ports/net/peers/peer_network.hpp"
#include "test/unit/net/peer_fixture.hpp"

#include <catch2/catch.hpp>

#include <thread>

using namespace conclave;
using namespace conclave::test;

namespace {

/// A server with a thread of its own, which passes a number to and fro with another one.
class counting_server final : public net::peer_events {
public:
    counting_server(std::uint32_t id, int last) : last_(last) {
        net::peer_network_settings settings;
        settings.own = server_id{id};
        settings.storage = id_of(static_cast<std::uint8_t>(id));
        settings.boot = id;
        settings.limits = quick_limits();
        network_ = std::make_unique<net::peer_network>(context_, settings, *this);
        network_->set_listeners({{"127.0.0.1", 0}});
    }

    void dial(const counting_server& other, std::uint32_t id) {
        const std::uint16_t port = other.network_->local_endpoints().front().port();
        network_->set_peers({{server_id{id}, "localhost", port}});
    }

    void start() {
        thread_ = std::thread{[this] {
            context_.run_for(patience);
        }};
    }

    /// What it has seen at the end.
    [[nodiscard]] int join() {
        thread_.join();
        return seen_;
    }

    void on_link_up(server_id peer, net::link_generation generation) override {
        network_->send(peer, generation, frame_of("0"));
    }

    void on_link_down(server_id, net::link_generation, net::link_loss) override { context_.stop(); }

    void on_peer_frame(server_id peer, net::link_generation generation, bytes_view frame) override {
        seen_ = std::stoi(std::string{frame});
        if (seen_ < last_) {
            network_->send(peer, generation, frame_of(std::to_string(seen_ + 1)));
        } else {
            network_->stop();
            context_.stop();
        }
    }

    void on_dial_refused(server_id) override {}

    void on_link_refused(server_id /*peer*/, const replica::link_refusal& /*why*/) override {}

    void on_writable(server_id, net::link_generation) override {}

private:
    boost::asio::io_context context_{1};
    int last_;
    int seen_ = 0;
    std::unique_ptr<net::peer_network> network_;
    std::thread thread_;
};

} // namespace

TEST_CASE("peer network: networks of several threads share nothing", "[net][peer]") {
    constexpr int last = 300;
    counting_server one{1, last};
    counting_server two{2, last};
    one.dial(two, 2);
    two.dial(one, 1);
    one.start();
    two.start();
    const int seen_by_one = one.join();
    const int seen_by_two = two.join();
    CHECK(std::max(seen_by_one, seen_by_two) == last);
    CHECK(std::min(seen_by_one, seen_by_two) >= last - 1);
}
