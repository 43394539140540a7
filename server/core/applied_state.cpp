#include "server/core/applied_state.hpp"

#include <limits>
#include <utility>

namespace conclave::core {

using zookeeper::misfit;
using zookeeper::write_result;

applied_state::applied_state(rows::write_buffer& rows, std::uint64_t fresh_hash_seed)
    : rows_(rows), znodes_(rows, fresh_hash_seed), keys_(rows), history_(rows) {
    keys_.finish_orders();
}

result<write_result, misfit>
applied_state::apply(const zab::entry& next, tree::change_listener& listener) {
    const bool is_transaction = next.kind == zab::entry_kind::application;
    const auto what = is_transaction ? entries::decode_transaction(next.body) : std::nullopt;
    if (is_transaction && !what) {
        return unexpected{misfit{"the transaction cannot be decoded"}};
    }
    const zxid known = members().stable.configured;
    if (!history_.advance_to(next)) {
        return unexpected{misfit{"its EpochStart cannot be decoded"}};
    }
    if (history_.has_just_jumped()) {
        keys_.jump_after_restore(history_.restore_epoch());
    }
    if (!what) {
        bytes text = history_.text_of_members_since(known);
        return text.empty() ? write_result{}
                            : znodes_.show_members(next, std::move(text), listener);
    }
    if (const auto* order = std::get_if<kv::order>(&what->what)) {
        auto unlimited = std::numeric_limits<std::size_t>::max();
        static_cast<void>(keys_.apply(next.at, *order, false, unlimited)); // no client waits
        return write_result{};
    }
    return znodes_.apply(next, *what, listener);
}

std::shared_ptr<const rows::change_set> applied_state::freeze() {
    save(history_.row());
    return rows_.freeze();
}

void applied_state::save(const replica::history_row& row) {
    znodes_.save();
    keys_.save();
    history_.save(row);
}

rows::digest applied_state::digest() const {
    rows::digest sum = nodes().current_digest();
    sum += keys_.digest();
    return sum;
}

} // namespace conclave::core
