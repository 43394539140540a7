/// Any bytes on the port for ZooKeeper clients, from the socket to a replica and back: a connection
/// that the server closes has got whole frames, and afterwards a new client is served.
#include "test/fuzz/ports/input_check.hpp"
#include "test/fuzz/ports/socket_clients.hpp"

#include <conclave/assert.hpp>
#include <conclave/frame_reader.hpp>

namespace {

using namespace conclave;

void check_frames(bytes_view received) {
    frame_reader reader{std::numeric_limits<std::int32_t>::max()};
    reader.append(received);
    bytes_view payload;
    while (reader.next(payload) == frame_reader::status::frame) {
        CONCLAVE_ASSERT(payload.size() >= sizeof(xid) + sizeof(zxid) + sizeof(errc));
    }
    CONCLAVE_ASSERT(reader.buffered().empty());
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    fuzz::memory_server server;
    fuzz::socket_clients clients{server, server.core().network().local_endpoints().front().port()};
    const fuzz::input_check input;
    clients.play({reinterpret_cast<const char*>(data), size});
    input.check_cost(clients.size());
    for (const fuzz::socket_clients::client& each : clients.all()) {
        if (each.is_closed && each.received.starts_with('\0')) { // not the text for a word
            check_frames(each.received);
        }
    }
    CONCLAVE_ASSERT(clients.ask("isro") == "rw");
    return 0;
}
