/// Decides how much of a znode's path a diagnostic may show.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

namespace conclave::access {

/// The answer that the caller would get to a listing of a znode.
enum class listing { allowed, refused, no_node };

/// Returns the part of `path` that the caller could have found by listing each parent, at least
/// "/". Below a parent that does not exist, there is nothing to protect.
[[nodiscard]] bytes_view
visible_part(bytes_view path, function_ref<listing(bytes_view parent)> list);

} // namespace conclave::access
