/// The parts of HTTP messages that the admin endpoint and the port for etcd clients share.
#pragma once

#include <conclave/types.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace conclave {

/// Header fields or parameters, in the order in which they came.
using name_values = std::vector<std::pair<bytes, bytes>>;

/// Returns the first value with that name, or nothing if there is none.
[[nodiscard]] std::optional<bytes_view> first_value(const name_values& all, bytes_view name);

struct request_head {
    bytes method;       ///< as it came: "POST"
    bytes target;       ///< path and query as they came: "/health?serializable=true"
    name_values fields; ///< names in lower case

    /// About the memory that a field takes apart from its text.
    static constexpr std::size_t field_size = 64;

    /// The first field of that name (lower case); empty if there is none.
    [[nodiscard]] bytes_view field(bytes_view name) const {
        return first_value(fields, name).value_or(bytes_view{});
    }

    /// The target without its query.
    [[nodiscard]] bytes_view path() const { return bytes_view{target}.substr(0, target.find('?')); }

    /// The values of a parameter of the query, as they came. Empty for "?name".
    [[nodiscard]] std::vector<bytes_view> parameters(bytes_view name) const;
};

struct response_head {
    unsigned status = 200;
    name_values fields; ///< without those of the framing: content-length, transfer-encoding
    std::optional<std::size_t> length; ///< of the body; nothing while its end is not known
};

/// Returns the phrase after a status code, such as "Not Found".
[[nodiscard]] bytes_view reason_phrase(unsigned status);

} // namespace conclave
