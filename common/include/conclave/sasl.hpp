/// A SASL login (RFC 4422) is an exchange of tokens. The client sends the first one.
#pragma once

#include <optional>
#include <string>

#include "conclave/result.hpp"
#include "conclave/types.hpp"

namespace conclave::sasl {

/// The reaction to an accepted token.
struct step {
    std::optional<bytes> token{}; ///< to be sent to the other side
    bool is_complete = false;     ///< the other side has proved its identity
    bytes name{};                 ///< on a server, once complete: the name that the client proved
};

/// The next step, or the reason why the login has failed. A reason contains no secret.
using outcome = result<step, std::string>;

/// One side of one login. Only one thread may use it at a time.
class exchange {
public:
    virtual ~exchange() = default;

    /// Takes the next token of the other side. A client begins with an empty one, and a null token
    /// counts as empty. The caller must stop after a failure or a complete step.
    [[nodiscard]] virtual outcome next(bytes_view token) = 0;
};

} // namespace conclave::sasl
