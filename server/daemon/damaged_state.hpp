/// Thrown when the state on disk is corrupt.
#pragma once

#include <stdexcept>

namespace conclave {

/// The log is damaged or incomplete, with a sentence for the operator. A standalone server must not
/// start with it; a member of an ensemble gives up its vote, and gets its state from the other
/// servers. Damage of the checkpoint alone is `rows::corrupt_state`.
class damaged_state : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

} // namespace conclave
