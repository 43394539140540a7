/// Replays entries of the history on a checkpoint that no server uses.
#pragma once

#include "server/core/applied_state.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"

#include <conclave/result.hpp>

#include <string>

namespace conclave::maintenance {

/// Applies an entry to a state that no client watches; errors as in `history_replay::apply`.
[[nodiscard]] result<void, std::string>
replay_entry(core::applied_state& state, const zab::entry& next);

/// Continues the history of a checkpoint with the state machine of a running server.
class history_replay {
public:
    /// `checkpoint` must outlive this.
    /// @throws rows::corrupt_state
    explicit history_replay(checkpoint_builder& checkpoint);

    /// The next entry. @return a sentence if it is not the next one, or does not fit the state
    /// @throws rows::corrupt_state
    [[nodiscard]] result<void, std::string> apply(const zab::entry& next);

    [[nodiscard]] auto& state(this auto& self) { return self.state_; }

    /// Saves what was applied, as reaching as far as `row` says.
    [[nodiscard]] result<void, std::string> save(const replica::history_row& row);

private:
    checkpoint_builder& checkpoint_;
    core::applied_state state_;
};

} // namespace conclave::maintenance
