/// What is thrown when a row of the checkpoint cannot be what was written.
#pragma once

#include "server/core/rows/tables.hpp"

#include <stdexcept>
#include <string>

namespace conclave::rows {

/// A row is damaged or contradicts another one. Never answered to a client as "no node": the server
/// must stop serving this state and fetch it again from its peers.
class corrupt_state : public std::runtime_error {
public:
    /// `subject`: the path or the key that was looked for.
    corrupt_state(table in, bytes_view subject, bytes_view problem);

    /// For damage that is not that of one row.
    explicit corrupt_state(const std::string& sentence) : std::runtime_error{sentence} {}
};

/// The table's name in messages and in the checkpoint, such as "node".
[[nodiscard]] bytes_view name(table which);

} // namespace conclave::rows
