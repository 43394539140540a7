/// The common part of all calls through the JSON gateway.
#pragma once

#include "server/ports/etcd/gateway_methods.hpp"
#include "server/ports/etcd/grpc.hpp"
#include "server/ports/etcd/json_splitter.hpp"
#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

inline constexpr bytes_view json_type = "application/json";

/// Reads requests from the JSON documents of the body, and tells errors as etcd does. Header fields
/// that begin with "grpc-" are what gRPC calls metadata.
class gateway_exchange : public web_exchange {
public:
    [[nodiscard]] std::size_t held_size() const override { return buffer_size_; }

    void refuse(kv::error why, session_requests& into) override;

    void stop(session_requests& into) override;

protected:
    gateway_exchange(
        std::uint32_t stream,
        const request_head& request,
        const web_settings& settings,
        const gateway_method& method
    );

    [[nodiscard]] const gateway_method& method() const { return method_; }

    [[nodiscard]] json_splitter& documents() { return documents_; }

    [[nodiscard]] const json_splitter& documents() const { return documents_; }

    /// The next request in protobuf, or why there cannot be one. Nothing: it has not arrived.
    [[nodiscard]] std::optional<result<bytes, grpc_status>> take_request();

    void begin(bytes request, session_requests& into);

    /// For the statistics.
    void count_end(kv::grpc_code how) { counted_.end(how); }

    /// Responds with an error instead of an answer.
    void fail(const grpc_status& why);

private:
    [[nodiscard]] grpc_status too_large(std::size_t size) const;
    void free_documents();

    const gateway_method& method_;
    const bool needs_leader_;
    const bytes token_;
    json_splitter documents_;
    std::size_t buffer_size_ = 0; ///< the largest size of `documents_` since it was empty
    counted_call counted_;
};

} // namespace conclave::etcd
