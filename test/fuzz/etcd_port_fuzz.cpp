/// Any bytes on the port for etcd clients, as HTTP/1.1 or HTTP/2, JSON or gRPC, from the socket to
/// a replica and back: JSON answers are valid, and afterwards a new client is served.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/ports/etcd/endpoint.hpp"
#include "test/fuzz/ports/input_check.hpp"
#include "test/fuzz/ports/socket_clients.hpp"

#include <conclave/assert.hpp>

#include <boost/asio/post.hpp>

namespace {

using namespace conclave;

/// Joins the port to the replica as the daemon does, but without threads and files.
///
/// No input can know a real token, so the token "as-NAME" stands for a certificate of that user.
class etcd_port final : private etcd::call_port {
public:
    explicit etcd_port(fuzz::memory_server& host)
        : host_(host)
        , port_(
              settings(),
              host.core().network().shards(),
              host.core().context(),
              [&host]() -> net::asio::io_context& { return host.core().tls_context(); },
              *this
          ) {
        host.core().set_call_receiver([this](std::vector<kv::call_output> answers) {
            deliver(std::move(answers));
        });
        port_.start();
    }

    [[nodiscard]] std::uint16_t number() const { return port_.local_endpoints().front().port(); }

private:
    static etcd::endpoint_settings settings() {
        etcd::endpoint_settings made;
        made.network = fuzz::on_free_port();
        return made;
    }

    replica::instant now() { return host_.core().begin_input(); }

    [[nodiscard]] bool wants_call(const kv::call& what) const override {
        return host_.server().etcd().wants_call(what);
    }

    [[nodiscard]] bool wants_message(kv::call_id from) const override {
        return host_.server().etcd().wants_message(from);
    }

    void on_closed(std::uint32_t connection) override {
        host_.server().etcd().on_connection_closed(connection);
    }

    std::size_t begin(std::span<const kv::call> calls) override {
        constexpr bytes_view user_mark = "as-";
        std::vector<kv::call> begun{calls.begin(), calls.end()};
        std::deque<bytes> users;
        for (kv::call& each : begun) {
            if (each.token.starts_with(user_mark)) {
                const bytes_view name = std::exchange(each.token, {}).substr(user_mark.size());
                each.user = users.emplace_back(kv::encode(kv::caller{name}));
            }
        }
        begun.resize(host_.server().etcd().on_calls(begun, now()));
        host_.view().calls().on_calls(begun, now());
        return begun.size();
    }

    void on_message(kv::call_id from, bytes_view message) override {
        host_.server().etcd().on_call_message(from, message, now());
    }

    void on_sent(kv::call_id of, std::size_t size) override {
        host_.server().etcd().on_call_sent(of, size, now());
    }

    void on_gone(kv::call_id gone) override {
        host_.server().etcd().on_call_gone(gone, now());
        host_.view().calls().on_gone(gone, now());
    }

    [[nodiscard]] std::shared_ptr<const bytes> metrics(std::uint32_t /*connection*/) override {
        return std::make_shared<const bytes>("a 1\n");
    }

    void deliver(std::vector<kv::call_output> answers) {
        for (const kv::call_id each : host_.server().etcd().take_snapshot_calls()) {
            answers.push_back({each, {}, nullptr, kv::error::unhealthy});
        }
        for (const kv::password_task& each : host_.server().etcd().take_password_tasks()) {
            hash_later(each);
        }
        if (!answers.empty()) {
            host_.view().calls().on_outputs(answers, now());
        }
        port_.deliver(std::move(answers));
    }

    /// Without bcrypt, which is slow on purpose.
    void hash_later(const kv::password_task& task) {
        const bytes hash = "hash of " + task.password;
        const kv::password_result done{
            task.of, task.expected_hash.value_or(hash) == hash ? hash : bytes{}};
        net::asio::post(host_.core().context(), [this, done] {
            host_.server().etcd().on_password_result(done, now());
        });
    }

    fuzz::memory_server& host_;
    etcd::endpoint port_;
};

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    fuzz::memory_server server;
    etcd_port port{server};
    fuzz::socket_clients clients{server, port.number()};
    const fuzz::input_check input;
    clients.play({reinterpret_cast<const char*>(data), size});
    input.check_cost(clients.size());
    for (const fuzz::socket_clients::client& each : clients.all()) {
        if (!each.received.starts_with('\0')) { // not a frame of HTTP/2
            fuzz::check_http_responses(each.received);
        }
    }
    CONCLAVE_ASSERT(clients.ask("GET /livez HTTP/1.0\r\n\r\n").starts_with("HTTP/1.1 200 "));
    return 0;
}
