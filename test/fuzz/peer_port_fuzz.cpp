/// Any bytes on the port between servers, from the stream through the handshake to a replica and
/// back. Server 3 leads, server 2 follows, and server 1 is away. The connections of the input go
/// to the two in turn.
///
/// The streams are in memory: a server dials the addresses that its peers name, and no input must
/// make a fuzzer do that.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/net/peers/peer_links.hpp"
#include "test/fuzz/ports/input_check.hpp"
#include "test/fuzz/ports/script.hpp"
#include "test/support/peer_messages.hpp"
#include "test/support/replica_ensemble.hpp"

#include <conclave/assert.hpp>

#include <boost/asio/post.hpp>

namespace {

using namespace conclave;
namespace asio = net::asio;

/// Reads what `give` was given, and counts what is written.
class memory_stream final : public net::peer_stream {
public:
    memory_stream(asio::io_context& context, std::size_t& size) : context_(context), size_(size) {}

    void give(bytes_view data) {
        input_ += data;
        size_ += data.size();
        complete_read();
    }

    void start(net::peer_side /*side*/, started done) override {
        asio::post(context_, [done = std::move(done)] { done({}); });
    }

    void read_some(asio::mutable_buffer into, transferred done) override {
        into_ = into;
        reader_ = std::move(done);
        complete_read();
    }

    void write_some(const std::vector<asio::const_buffer>& from, transferred done) override {
        const std::size_t size = asio::buffer_size(from);
        size_ += size;
        asio::post(context_, [done = std::move(done), size] { done({}, size); });
    }

    void end_output() override {}

    void close(bool /*abort*/) override { reader_ = nullptr; }

    [[nodiscard]] std::optional<std::string> failure() const override { return std::nullopt; }

    [[nodiscard]] bool may_be_at(const std::vector<std::string>& /*hosts*/) const override {
        return true;
    }

private:
    void complete_read() {
        if (reader_ && !input_.empty()) {
            const std::size_t size = asio::buffer_copy(into_, asio::buffer(input_));
            input_.erase(0, size);
            asio::post(context_, [done = std::exchange(reader_, {}), size] { done({}, size); });
        }
    }

    asio::io_context& context_;
    std::size_t& size_;
    bytes input_;
    asio::mutable_buffer into_;
    transferred reader_;
};

bool is_running(server_id which) {
    return which == server_id{2} || which == server_id{3};
}

/// The port of one server. It joins connections to the replica as `ensemble_links` does.
class peer_port final : private net::peer_connection_owner {
public:
    peer_port(asio::io_context& context, test::replica_driver& driver)
        : context_(context)
        , driver_(driver)
        , view_(driver.server(), {})
        , links_(driver.server().self(), {1}, 1) {
        links_.set_expected([](server_id) { return std::vector<std::string>{"peer"}; });
        links_.set_cluster(driver.server().cluster().value());
    }

    ~peer_port() {
        for (const net::peer_connection_pointer& each : connections_) {
            each->abandon();
        }
    }

    peer_port(const peer_port&) = delete;
    peer_port& operator=(const peer_port&) = delete;

    /// `size` counts the bytes in both directions.
    memory_stream& accept(std::size_t& size) {
        auto stream = std::make_unique<memory_stream>(context_, size);
        memory_stream& accepted = *stream;
        net::peer_connection_owner& owner = *this;
        connections_.push_back(std::make_shared<net::peer_connection>(
            context_,
            std::move(stream),
            net::tcp::endpoint{},
            net::peer_side::acceptor,
            driver_.server().self(),
            server_id{},
            net::peer_limits{},
            links_,
            owner
        ));
        connections_.back()->start();
        return accepted;
    }

    /// Sends what the replica has to say. @return false if that is nothing
    bool deliver(test::replica_driver& other) {
        driver_.settle();
        std::vector<replica::peer_output> frames = driver_.take_peer_frames();
        for (replica::peer_output& each : frames) {
            if (each.to == other.server().self()) {
                const server_id self = driver_.server().self();
                CONCLAVE_ASSERT(other.server().on_peer_frame(self, each.frame, other.now()));
            } else if (const net::peer_link* const link = links_.find(each.to)) {
                link->connection->send({std::make_shared<const bytes>(std::move(each.frame))});
            }
        }
        return !frames.empty();
    }

    /// Lets time pass, and reads the reports of the others as the admin port does.
    void advance(std::chrono::milliseconds by) {
        driver_.advance(by);
        static_cast<void>(view_.ensemble_now(driver_.now()));
    }

private:
    void on_open(const net::peer_connection_pointer& which) override {
        const net::peer_hello peer = *which->handshake().peer();
        if (is_running(peer.server) || links_.find(peer.server) != nullptr) {
            return which->abandon();
        }
        links_.add(which, peer, which->handshake().link_number(), {});
        driver_.server().on_link_up(
            peer.server, driver_.now(), std::min(peer.version_max, net::peer_version_max)
        );
    }

    void on_frame(net::peer_connection& from, bytes_view payload) override {
        // The disk in memory takes only snapshots of its own kind.
        constexpr auto snapshot_type = static_cast<char>(12);
        static_assert(std::is_same_v<
                      std::variant_alternative_t<snapshot_type, zab::message>,
                      zab::snapshot_message>);
        if (payload.starts_with(snapshot_type)) {
            static_cast<void>(test::decode_peer_message(payload));
        } else if (!driver_.server().on_peer_frame(from.peer(), payload, driver_.now())) {
            from.fail({net::peer_failure::kind::given_up, net::link_loss::dropped, "no message"});
        }
    }

    void on_writable(net::peer_connection& /*which*/) override {}

    void on_failed(const net::peer_connection_pointer& which, const net::peer_failure& /*why*/)
        override {
        const net::peer_link* const link = links_.find(which->peer());
        if (link != nullptr && link->connection == which) {
            links_.remove(which->peer());
            driver_.server().on_link_down(which->peer(), zab::link_loss::silent, driver_.now());
        }
    }

    asio::io_context& context_;
    test::replica_driver& driver_;
    admin::server_view view_;
    net::peer_links links_;
    std::vector<net::peer_connection_pointer> connections_;
};

/// The seeds rely on the leader and on the epoch.
void prepare(test::replica_ensemble& all) {
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        all.start(id);
    }
    CONCLAVE_ASSERT(all.elect() == 3);
    CONCLAVE_ASSERT(all[3].server().last_applied().in_epoch() == epoch{1});
    static_cast<void>(all[3].begin(kv::method::put, kv::put_request{"key"}));
    static_cast<void>(all.ask(3, test::create_frame(1, "/a")));
    all.crash(1);
    all.settle();
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    test::replica_ensemble all{3};
    prepare(all);
    asio::io_context context{1};
    std::size_t traffic_size = 0;
    peer_port leader{context, all[3]};
    peer_port follower{context, all[2]};
    const auto settle = [&] {
        do {
            context.restart();
        } while (context.poll() != 0 || leader.deliver(all[2]) || follower.deliver(all[3]));
    };
    const fuzz::input_check input;
    std::size_t connection_count = 0;
    memory_stream* stream = nullptr;
    for (const auto& each : fuzz::read_script({reinterpret_cast<const char*>(data), size})) {
        if (each.connects) {
            stream = &(connection_count++ % 2 == 0 ? leader : follower).accept(traffic_size);
        }
        stream->give(each.data);
        settle();
        constexpr std::chrono::milliseconds pause{100};
        leader.advance(pause);
        follower.advance(pause);
        settle();
    }
    input.check_cost(traffic_size);
    return 0;
}
