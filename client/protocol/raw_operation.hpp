/// A request that the caller has encoded, for the shell's use of the protocol's extensions.
#pragma once

#include "client/protocol/operation_codec.hpp"

#include <conclave/request_info.hpp>

namespace conclave::client {

struct raw_reply {
    bytes body;
};

namespace operation {

/// Its paths are those of the server: the chroot does not apply.
struct raw {
    using result_type = raw_reply;
    opcode type{};
    bytes body;
};

} // namespace operation

inline result<encoded_request> encode(const operation::raw& what, const chroot& /*root*/) {
    return encoded_request{what.type, what.body, is_read(what.type), std::nullopt, {}};
}

inline std::error_code decode(const reply_view& reply, const chroot& /*root*/, raw_reply& to) {
    to.body = reply.body;
    return reply.error;
}

} // namespace conclave::client
