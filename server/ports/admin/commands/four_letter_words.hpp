/// Answers four-letter words from the state of the replica.
#pragma once

#include "server/ports/admin/commands/word_listing.hpp"
#include "server/ports/admin/view/server_view.hpp"

#include <functional>
#include <optional>

namespace conclave::admin {

/// The number of bytes that a client sends after the word; nothing if these four bytes are no word.
/// Any thread.
[[nodiscard]] std::optional<std::size_t> word_argument_size(bytes_view first_four);

/// Owner: the main program; core thread only. The view must outlive it.
class four_letter_words {
public:
    /// `is_allowed` is the whitelist; empty: `srvr` and `admn` alone.
    four_letter_words(server_view& view, std::function<bool(bytes_view text)> is_allowed);

    /// @return  nothing if the connection is to be closed without a byte. `text` must be a word
    /// (`word_argument_size`).
    [[nodiscard]] std::optional<bytes>
    answer(bytes_view text, bytes_view argument, replica::instant now, bytes_view tenant = {});

    /// True if `answer` would make a whole `word_listing` at once.
    [[nodiscard]] bool is_listing(bytes_view text) const;

private:
    [[nodiscard]] bool is_allowed(bytes_view text) const;

    server_view& view_;
    std::function<bool(bytes_view text)> is_allowed_;
};

} // namespace conclave::admin
