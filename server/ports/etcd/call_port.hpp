/// The interface between the connections of etcd clients and the replica.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"

#include <memory>
#include <span>

namespace conclave::etcd {

/// Port: the main program implements it with the replica; tests bring their own. Core thread.
class call_port {
public:
    virtual ~call_port() = default;

    /// False while no more calls should begin.
    [[nodiscard]] virtual bool wants_calls() const = 0;

    /// The answers come by `call_dispatcher::deliver`.
    virtual void begin(std::span<const kv::call> calls) = 0;

    virtual void on_message(kv::call_id from, bytes_view message) = 0;
    virtual void on_sent(kv::call_id of, std::size_t size) = 0;
    virtual void on_gone(kv::call_id gone) = 0;

    /// The page /metrics.
    [[nodiscard]] virtual std::shared_ptr<const bytes> metrics() = 0;
};

} // namespace conclave::etcd
