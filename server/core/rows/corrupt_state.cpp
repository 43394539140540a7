#include "server/core/rows/corrupt_state.hpp"

#include <fmt/format.h>

namespace conclave::rows {

bytes_view name(table which) {
    return facts_of(which).name;
}

corrupt_state::corrupt_state(table in, bytes_view subject, bytes_view problem)
    : std::runtime_error{fmt::format(
          "the checkpoint is damaged: table={} row={} problem={}", name(in), subject, problem
      )} {}

} // namespace conclave::rows
