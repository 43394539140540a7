/// Identifies the sender of a call.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

namespace conclave::kv {

/// Calls and orders contain it in protobuf, so an anonymous caller takes no bytes.
struct caller {
    bytes_view name{};
    /// The revision of users and roles at which the password was verified; 0: a client certificate
    /// proves the name.
    std::uint64_t login_revision{};
    bool is_server{}; ///< the server acts by itself, with all rights
    bool has_invalid_token{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "login_revision", message.login_revision);
        archive(3, "is_server", message.is_server);
        archive(4, "has_invalid_token", message.has_invalid_token);
    }
};

/// These are the encoded callers with nothing but `is_server`, and `has_invalid_token`.
inline constexpr bytes_view server_caller = "\x18\x01";
inline constexpr bytes_view caller_with_invalid_token = "\x20\x01";

/// Returns a view of the name in an encoded caller; empty if it has none.
[[nodiscard]] inline bytes_view user_name(bytes_view encoded) {
    return decode<caller>(encoded).value_or(caller{}).name;
}

} // namespace conclave::kv
