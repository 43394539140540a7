/// Long messages in pieces, between which a slow link carries signs of life
/// (docs/formats/peer-messages.md, type 75).
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::net {

/// Returns a short message as it is.
[[nodiscard]] std::vector<bytes> cut_into_pieces(bytes message);

[[nodiscard]] bool is_piece(bytes_view frame);

/// Joins the pieces that one link brings.
class piece_joiner {
public:
    explicit piece_joiner(std::size_t size_max) : size_max_(size_max) {}

    /// Precondition: `is_piece`. @return false if the message becomes too long
    [[nodiscard]] bool add(bytes_view piece);

    /// Nothing unless the piece that was added last has ended a message.
    [[nodiscard]] std::optional<bytes> take_message();

private:
    std::size_t size_max_;
    bytes joined_;
    bool is_whole_ = false;
};

} // namespace conclave::net
