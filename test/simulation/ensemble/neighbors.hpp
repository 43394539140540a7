/// The other tenants of a world, and the operator who creates and deletes them.
#pragma once

#include "test/simulation/ensemble/key_world.hpp"
#include "test/support/wire_client.hpp"

namespace conclave::ensemble {

/// Each neighbor uses the paths and keys of the subject. It writes, compacts, holds sessions and
/// leases, and fills its quota. All that it reads must carry its own mark. `gray` is deleted,
/// created and loaded again and again, and each incarnation has another mark.
class neighbors {
public:
    neighbors(
        std::uint64_t seed,
        subject tested,
        key_server_host& host,
        const key_world::server_map& servers,
        schedule& events,
        coverage& reached
    );

    void begin();

    /// To be called with the outputs of each batch.
    void observe(server& from, const core::outputs& out);

    /// Its clients leave. Only the creation of the subject continues.
    void behave();

    /// True once all sessions and leases of the neighbors have ended.
    [[nodiscard]] bool is_settled() const;

    /// All servers have the same tenants with the same state, and no rows of deleted ones.
    void check_final_state() const;

private:
    /// One connection of each protocol to one server.
    struct visitor {
        bytes tenant;
        server* at = nullptr; ///< null: it is not connected
        std::uint64_t boot = 0;
        bytes mark{};
        zookeeper::connection_id session_connection{};
        test::frame_log replies{};
        std::uint32_t key_connection = 0;
        std::uint32_t stream_count = 0;
        std::map<std::uint32_t, kv::method> open_calls{};
        std::int64_t revision = 0;
    };

    void act_as_operator();
    void change_tenants(server& at);
    void load_gray(server& at);
    void act(visitor& as);
    void connect(visitor& as, server& to);
    void disconnect(visitor& as);
    void send_request(visitor& as);
    void begin_call(visitor& as);
    void check_replies(visitor& of);
    void check_answer(visitor& of, const kv::call_output& answer);
    void input_to(server& at, std::function<void()> what);
    [[nodiscard]] server& any_server();

    random_source random_;
    subject tested_;
    key_server_host& host_;
    const key_world::server_map& servers_;
    schedule& events_;
    coverage& reached_;
    std::deque<visitor> visitors_;
    std::uint32_t next_key_connection_ = 1U << 30U; ///< above those of the subject
    bool is_healing_ = false;
};

} // namespace conclave::ensemble
