/// Any bytes on the admin port, from the socket through all routes to a replica and back: each
/// connection ends, and its responses have a known status and valid JSON.
#include "server/ports/admin/endpoint.hpp"
#include "test/fuzz/ports/input_check.hpp"
#include "test/fuzz/ports/socket_clients.hpp"
#include "test/support/wire_client.hpp"

#include <boost/asio/post.hpp>

namespace {

using namespace conclave;

void add_nodes(fuzz::memory_server& to) {
    bytes frames = test::framed(test::connect_frame(10'000));
    for (const char* const path : {"/app", "/app/x", "/locks", "/locks/a-0000000001"}) {
        frames += test::framed(test::create_frame(1, path, "data"));
    }
    const zookeeper::connection_id client =
        to.core().open_local({"10.0.0.1", 5000}, {}, [](const bytes& /*frames*/, bool /*is_over*/) {
            return true;
        });
    to.core().send_local(client, frames);
    to.run();
}

admin::endpoint_settings settings_for(net::core_loop& core) {
    admin::endpoint_settings made;
    made.door = {"127.0.0.1", 0};
    made.access.writes_enabled = true;
    made.credentials.token = "0123456789abcdef";
    made.credentials.super_digest = digest_id("super:secret");
    made.effective_configuration = {"dataDir=/data"};
    made.logging.get = [] {
        return log_level::info;
    };
    made.logging.set = [](log_level /*lowest*/) {
    };
    made.audit = [](const replica::audit_event& /*event*/) {
    };
    made.clients = {
        std::bind_front(&net::core_loop::open_local, &core),
        std::bind_front(&net::core_loop::send_local, &core),
        std::bind_front(&net::core_loop::close_local, &core)};
    return made;
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    fuzz::memory_server server;
    add_nodes(server);
    const auto to_core = [&server](admin::core_gate::question question) {
        net::asio::post(server.core().context(), [&server, question = std::move(question)] {
            question(server.view(), server.core().begin_input());
        });
    };
    admin::endpoint port{settings_for(server.core()), to_core};
    port.start();
    fuzz::socket_clients clients{server, port.ports().front()};
    const fuzz::input_check input;
    clients.play({reinterpret_cast<const char*>(data), size});
    clients.await_end();
    input.check_cost(clients.size());
    for (const fuzz::socket_clients::client& each : clients.all()) {
        fuzz::check_http_responses(each.received);
    }
    return 0;
}
