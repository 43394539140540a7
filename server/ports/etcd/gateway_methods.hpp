/// The calls of the JSON gateway: their paths, and how their messages change into JSON and back.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/ports/etcd/json_conversion.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

namespace conclave::etcd {

struct gateway_method {
    bytes_view path; ///< after the version: "/kv/range"
    kv::method what{};

    /// The request in protobuf, or a sentence that says what is wrong with it.
    result<bytes, bytes> (*encode_request)(bytes_view json) = nullptr;

    json_conversion (*convert_answer)(kv::call_output answer) = nullptr;
};

/// @return null if there is no such call
[[nodiscard]] const gateway_method* find_gateway_method(bytes_view path);

} // namespace conclave::etcd
