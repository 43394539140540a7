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

    /// `tenant`: the one that the connection has selected; empty: `default`.
    /// @return false if the connection must be closed; `on_closed` follows all the same
    [[nodiscard]] virtual bool on_open(
        std::uint32_t /*connection*/,
        bytes_view /*tenant*/,
        bytes_view /*peer*/,
        bool /*is_encrypted*/
    ) {
        return true;
    }

    /// Both are false while the call or the message must wait.
    [[nodiscard]] virtual bool wants_call(const kv::call& what) const = 0;
    [[nodiscard]] virtual bool wants_message(kv::call_id from) const = 0;

    /// Begins the first call, and the following ones that it wants. The answers come by
    /// `call_dispatcher::deliver`. @return how many it has begun
    virtual std::size_t begin(std::span<const kv::call> calls) = 0;

    virtual void on_message(kv::call_id from, bytes_view message) = 0;
    virtual void on_sent(kv::call_id of, std::size_t size) = 0;
    virtual void on_gone(kv::call_id gone) = 0;
    virtual void on_closed(std::uint32_t connection) = 0;

    /// The page /metrics, as the tenant of that connection may see it.
    [[nodiscard]] virtual std::shared_ptr<const bytes> metrics(std::uint32_t connection) = 0;
};

} // namespace conclave::etcd
