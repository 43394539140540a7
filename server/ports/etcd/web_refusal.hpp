/// Responses to requests for what does not exist.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

/// An error with a line of text, which needs no call.
class web_refusal final : public web_exchange {
public:
    web_refusal(
        std::uint32_t stream,
        const web_settings& settings,
        unsigned status,
        bytes_view line,
        name_values more = {}
    )
        : web_exchange(stream, settings) {
        respond(status, line, std::move(more));
    }
};

} // namespace conclave::etcd
