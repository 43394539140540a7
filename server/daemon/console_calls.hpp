/// Joins the admin endpoint to the etcd service.
#pragma once

#include "server/ports/admin/keys/local_call_port.hpp"
#include "server/ports/etcd/call_port.hpp"

#include <map>
#include <vector>

namespace conclave {

/// Makes each call of the endpoint on a connection of its own, the same way as the port for etcd
/// clients does. The endpoint's limit of connections bounds their number. Core thread only.
class console_calls final : public admin::local_call_port {
public:
    /// The service must outlive this.
    explicit console_calls(etcd::call_port& service) : service_(service) {}

    void begin(std::uint32_t number, call what) override;
    void send(std::uint32_t number, bytes_view message) override;
    void on_sent(std::uint32_t number, std::size_t size) override;
    void close(std::uint32_t number) override;

    /// Delivers the answers to its calls. They are empty afterwards, so the port skips them.
    /// To be called after each batch of the core.
    void deliver(std::vector<kv::call_output>& answers);

private:
    void begin_wanted();

    etcd::call_port& service_;
    std::map<kv::call_id, call> waiting_; ///< until the service wants them
    std::map<kv::call_id, call> running_;
};

} // namespace conclave
