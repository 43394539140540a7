/// Joins the port for etcd clients to the replica.
#pragma once

#include "server/core/server.hpp"
#include "server/daemon/etcd_snapshots.hpp"
#include "server/ports/admin/facts/call_observer.hpp"
#include "server/ports/etcd/call_port.hpp"

#include <functional>
#include <utility>

namespace conclave {

/// Core thread. All three must outlive it.
class etcd_calls final : public etcd::call_port {
public:
    /// `begin_input` opens a batch of the core and gives its time; `metrics` makes the page.
    etcd_calls(
        core::server& server,
        admin::call_observer& observer,
        etcd_snapshots& snapshots,
        std::function<replica::instant()> begin_input,
        std::function<std::shared_ptr<const bytes>()> metrics
    )
        : replica_(server)
        , observer_(observer)
        , snapshots_(snapshots)
        , begin_input_(std::move(begin_input))
        , metrics_(std::move(metrics)) {}

    [[nodiscard]] bool wants_call(const kv::call& what) const override {
        return replica_.etcd().wants_call(what);
    }

    [[nodiscard]] bool wants_message(kv::call_id from) const override {
        return replica_.etcd().wants_message(from);
    }

    std::size_t begin(std::span<const kv::call> calls) override {
        const std::size_t count = replica_.etcd().on_calls(calls, begin_input_());
        observer_.on_calls(calls.first(count), begin_input_());
        return count;
    }

    void on_message(kv::call_id from, bytes_view message) override {
        replica_.etcd().on_call_message(from, message, begin_input_());
    }

    void on_sent(kv::call_id of, std::size_t size) override {
        snapshots_.on_sent(of, size);
        replica_.etcd().on_call_sent(of, size, begin_input_());
    }

    void on_gone(kv::call_id gone) override {
        replica_.etcd().on_call_gone(gone, begin_input_());
        observer_.on_gone(gone, begin_input_());
        snapshots_.on_gone(gone);
    }

    void on_closed(std::uint32_t connection) override {
        static_cast<void>(begin_input_()); // see `call_dispatcher::report_ends`
        replica_.etcd().on_connection_closed(connection);
    }

    [[nodiscard]] std::shared_ptr<const bytes> metrics() override { return metrics_(); }

private:
    core::server& replica_;
    admin::call_observer& observer_;
    etcd_snapshots& snapshots_;
    std::function<replica::instant()> begin_input_;
    std::function<std::shared_ptr<const bytes>()> metrics_;
};

} // namespace conclave
