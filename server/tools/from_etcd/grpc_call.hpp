/// The client side of gRPC, as far as a mirror needs it: one request, and any number of answers.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/tools/from_etcd/refusal.hpp"
#include "server/tools/remote/stream.hpp"

#include <conclave/types.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace conclave::migration {

struct grpc_target {
    std::string url; ///< http://HOST:PORT or https://HOST:PORT
    std::shared_ptr<remote::tls_client> tls;
    bytes token; ///< empty: no user
};

/// A call has failed. Without an answer of the server the code is `unavailable`.
class call_failure : public refusal {
public:
    call_failure(kv::grpc_code code, const std::string& text) : refusal(text), code_(code) {}

    [[nodiscard]] kv::grpc_code code() const { return code_; }

private:
    kv::grpc_code code_;
};

/// A call on a connection of its own, which ends with this object. It reads only while the caller
/// asks for a message, so it holds little more than one.
class grpc_call {
public:
    /// @param method  such as "KV/Range"
    /// @throws call_failure, maintenance::interruption
    grpc_call(const grpc_target& to, const std::string& method, bytes_view request);
    ~grpc_call();
    grpc_call(const grpc_call&) = delete;
    grpc_call& operator=(const grpc_call&) = delete;

    /// Uses the connection for another call. Precondition: `has_ended`, and the URL is the same.
    void begin_next(const grpc_target& to, const std::string& method, bytes_view request);

    /// @return the next message; nothing if none is complete after `wait`, or the call has ended
    /// @throws call_failure, maintenance::interruption
    [[nodiscard]] std::optional<bytes> try_next(std::chrono::milliseconds wait);

    /// Waits for the next message. @return nothing if the call has ended
    /// @throws call_failure, also as `expect_progress` does; maintenance::interruption
    [[nodiscard]] std::optional<bytes> next();

    /// @throws call_failure if the server has sent nothing for 30 s, counted from `since` at most
    void expect_progress(std::chrono::steady_clock::time_point since) const;

    /// The server has ended the call with success, and all messages were taken.
    [[nodiscard]] bool has_ended() const;

private:
    class transfer;
    std::unique_ptr<transfer> transfer_;
};

} // namespace conclave::migration
