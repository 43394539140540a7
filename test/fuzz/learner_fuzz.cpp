/// A takeover reads whatever answers on a quorum port: any bytes end the link without a crash, and
/// nothing is passed on before the leader has declared the catch-up committed.
#include "server/tools/from_zookeeper/takeover/learner_protocol.hpp"
#include "test/unit/maintenance/zookeeper_bytes.hpp"

#include <conclave/assert.hpp>

namespace {

using namespace conclave;

class checking_port final : public takeover::learner_port {
public:
    void send(bytes_view) override {}

    void read_snapshot(maintenance::archive_reader& in) override {
        maintenance::zookeeper_state nodes;
        read_zookeeper_snapshot_body(in, nodes);
    }

    void on_caught_up(takeover::catch_up received) override {
        CONCLAVE_ASSERT(!is_caught_up_);
        is_caught_up_ = true;
        for (bytes& each : received.transactions) {
            on_committed(std::move(each));
        }
    }

    void on_committed(bytes transaction) override {
        CONCLAVE_ASSERT(is_caught_up_ && maintenance::decode_zookeeper_transaction(transaction));
    }

    void on_reconfigured(bytes_view) override { CONCLAVE_ASSERT(is_caught_up_); }

    void on_ping(zxid) override { CONCLAVE_ASSERT(is_caught_up_); }

    void on_echo() override { CONCLAVE_ASSERT(is_caught_up_); }

private:
    bool is_caught_up_ = false;
};

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    test::text_source source{bytes(reinterpret_cast<const char*>(data), size), size};
    maintenance::archive_reader in{source};
    checking_port port;
    const auto end = takeover::follow_leader(in, port, 1'000'001, takeover::copy_position{});
    CONCLAVE_ASSERT(end != takeover::learner_end::input_failed || !in.ok());
    return 0;
}
