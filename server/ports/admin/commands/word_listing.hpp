/// The four-letter words whose answers grow with the connections, watches or ephemerals.
#pragma once

#include "server/ports/admin/view/server_view.hpp"

#include <memory>

namespace conclave::admin {

/// Like the listings of the admin endpoint it is gathered in slices, and is no snapshot. A word
/// carries no credentials, so it shows the names that an anonymous caller may see.
class word_listing {
public:
    virtual ~word_listing() = default;

    /// Does a short piece of work on the core thread. @return true once `text` may follow
    [[nodiscard]] virtual bool step(server_view& view, replica::instant now) = 0;

    /// True if `text` would hold up the core thread.
    [[nodiscard]] virtual bool is_long() const = 0;

    /// To be called once, on any thread.
    [[nodiscard]] virtual bytes text() = 0;
};

/// Null for the other words.
[[nodiscard]] std::unique_ptr<word_listing> begin_listing(bytes_view word);

} // namespace conclave::admin
