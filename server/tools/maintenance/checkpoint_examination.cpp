#include "server/tools/maintenance/checkpoint_examination.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/core/state_check.hpp"
#include "server/disk/store/reading/idle_checkpoint.hpp"
#include "server/disk/store/system/address_space.hpp"
#include "server/tools/maintenance/child_process.hpp"

#include <new>
#include <stdexcept>
#include <system_error>

namespace conclave::maintenance {

namespace {

checkpoint_facts look_at(store::idle_checkpoint& in) {
    checkpoint_facts found;
    found.size_bytes = static_cast<std::int64_t>(in.used_size());
    try {
        found.history_row = in.tables().get(rows::table::meta, replica::history_key).value_or("");
        in.verify_pages();
        const core::state_facts state = core::check_state(in.tables());
        found.node_count = state.node_count;
        found.data_size_bytes = state.data_size;
        found.session_count = state.session_count;
        found.ephemeral_count = state.ephemeral_count;
        found.digest_high = state.digest.high;
        found.digest_low = state.digest.low;
        if (const std::optional<kv::row_facts>& keys = state.keys) {
            found.keys = {
                keys->revision,
                keys->compacted,
                keys->key_count,
                keys->live_size,
                keys->lease_count,
                keys->change_count};
        }
    } catch (const std::system_error& problem) {
        if (problem.code() != std::errc::io_error) {
            throw; // it says nothing about the data
        }
        found.damage = problem.what();
    } catch (const std::runtime_error& problem) { // rows::corrupt_state is one
        found.damage = problem.what();
    }
    return found;
}

/// Returns the damage that prevents opening, followed by the facts.
bytes encoded_findings(const std::filesystem::path& directory) {
    auto opened = store::idle_checkpoint::open(directory);
    bytes damage_at_opening;
    checkpoint_facts found;
    if (opened) {
        found = look_at(**opened);
    } else if (opened.error().code == store::store_errc::newer_format) {
        found.later_version = opened.error().text;
    } else if (opened.error().code == store::store_errc::damaged) {
        damage_at_opening = opened.error().text;
    } else {
        throw std::runtime_error{opened.error().text};
    }
    bytes encoded;
    jute::writer{encoded}(damage_at_opening, found);
    return encoded;
}

} // namespace

result<checkpoint_facts, examination_failure>
examine_checkpoint(const std::filesystem::path& directory) {
    const auto answer = run_in_child([&] {
        try {
            return encoded_findings(directory);
        } catch (const std::bad_alloc&) {
            throw std::runtime_error{"there is not enough memory" + store::address_space_advice()};
        }
    });
    if (!answer) {
        return unexpected{examination_failure{answer.error().text, answer.error().has_crashed}};
    }
    bytes damage_at_opening;
    checkpoint_facts found;
    jute::reader in{*answer};
    in(damage_at_opening, found);
    if (!in.ok()) {
        return unexpected{
            examination_failure{"the process that examined it gave no complete result"}};
    }
    if (!damage_at_opening.empty()) {
        return unexpected{examination_failure{damage_at_opening, true}};
    }
    return found;
}

} // namespace conclave::maintenance
