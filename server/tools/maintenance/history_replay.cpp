#include "server/tools/maintenance/history_replay.hpp"

#include "server/core/zab/history.hpp"

#include <fmt/format.h>

namespace conclave::maintenance {

namespace {

/// No client watches a checkpoint.
class no_listener final : public tree::change_listener {
public:
    void on_event(event_type, bytes_view, bytes_view) override {}
};

unexpected<std::string> misfit(const zab::entry& at, std::string_view reason) {
    return unexpected{
        fmt::format("the transaction at zxid 0x{:x} does not fit: {}", at.at.value, reason)};
}

} // namespace

result<void, std::string> replay_entry(core::applied_state& state, const zab::entry& next) {
    const zab::position& last = state.last_applied();
    if (next.previous != last.at || !zab::is_successor(last.at, next.at)) {
        return misfit(next, fmt::format("it does not follow 0x{:x}", last.at.value));
    }
    if (zab::chain_after(last.chain, next) != next.chain) {
        return misfit(next, "it belongs to another history");
    }
    no_listener nobody;
    if (const auto applied = state.apply(next, nobody); !applied) {
        return misfit(next, applied.error().reason);
    }
    return {};
}

history_replay::history_replay(checkpoint_builder& checkpoint)
    : checkpoint_(checkpoint), state_(checkpoint.rows()) {}

result<void, std::string> history_replay::apply(const zab::entry& next) {
    if (auto applied = replay_entry(state_, next); !applied) {
        return applied;
    }
    return checkpoint_.save_if_large();
}

result<void, std::string> history_replay::save(const replica::history_row& row) {
    state_.save(row);
    return checkpoint_.save();
}

} // namespace conclave::maintenance
