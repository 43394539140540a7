/// Lets the admin endpoint call the etcd service like a client.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"

#include <functional>

namespace conclave::admin {

/// Port: the daemon implements it. The endpoint numbers its calls from 0 on. Core thread only.
class local_call_port {
public:
    /// The first four members are those of `kv::call`.
    struct call {
        kv::method what{};
        bytes request;
        bytes user;
        bytes peer;
        std::function<void(kv::call_output)> receive; ///< must not call the port
    };

    virtual ~local_call_port() = default;

    /// The call fails, and a stream ends, while there is no leader. Each needs a `close`.
    virtual void begin(std::uint32_t number, call what) = 0;

    // These have no effect on a call that is closed.
    virtual void send(std::uint32_t number, bytes_view message) = 0;
    virtual void on_sent(std::uint32_t number, std::size_t size) = 0;
    virtual void close(std::uint32_t number) = 0;
};

} // namespace conclave::admin
