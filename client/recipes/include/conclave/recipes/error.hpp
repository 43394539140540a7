/// Errors of the recipes.
#pragma once

#include <iosfwd>
#include <system_error>

namespace conclave::recipes {

/// Errors that only recipes report. Recipes also complete with the errors of the session
/// (`conclave::errc`, `conclave::client::error`), and with `asio::error::operation_aborted` if they
/// are cancelled.
enum class error {
    /// The time limit has passed, or the call was not allowed to wait and another program was
    /// first. The call has given up its place in the queue.
    not_acquired = 1,
    /// This program is no longer the owner. A guarded write with this error has changed nothing.
    not_owner,
    /// A node contains data that this recipe cannot read. Nothing was changed.
    unexpected_data,
    /// The program has closed the recipe object.
    closed,
    /// The tree exceeds the limits of the cache, and the cache has stopped.
    too_large,
    /// More changes were pending than the cache stores, and some were dropped. Read the whole cache
    /// again.
    changes_lost,
    /// Another program uses the same path with an incompatible recipe, or with another number of
    /// leases. An acquisition has failed, or an ownership has ended.
    other_recipe,
};

/// Returns the category of `error`, named "conclave.recipes".
[[nodiscard]] const std::error_category& error_category() noexcept;

[[nodiscard]] std::error_code make_error_code(error code) noexcept;

/// Writes the message of the error.
std::ostream& operator<<(std::ostream& out, error code);

} // namespace conclave::recipes

template <>
struct std::is_error_code_enum<conclave::recipes::error> : std::true_type {};
