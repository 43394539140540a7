#include "server/core/etcd/kv/state/range_deletion.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

namespace conclave::kv {

namespace {

constexpr std::uint32_t deleted_field = 2;
constexpr std::uint32_t prev_kvs_field = 3;

} // namespace

bool range_deletion::work(const versions& from, changes& to, bytes* answer, std::size_t& steps) {
    const key_range range{request_.key, request_.range_end};
    const key_needs needs = needs_of(request_, answer != nullptr);
    bool is_complete = false;
    while (!is_complete) {
        if (steps == 0 || from.is_paused()) {
            return false;
        }
        std::vector<doomed_key> batch;
        std::size_t batch_steps = std::min(steps, batch_size);
        steps -= batch_steps;
        is_complete = from.walk(
            range,
            needs,
            next_key_,
            batch_steps,
            [&](bytes_view key, const key_row& row) {
                if (!row.is_deleted()) {
                    batch.push_back({bytes{key}, row.record()});
                }
                return true;
            }
        );
        steps += batch_steps;
        const std::size_t size_before = answer != nullptr ? answer->size() : 0;
        std::size_t row_steps = 0;
        for (const doomed_key& each : batch) {
            // Large previous values and shared rows end the batch early.
            if (row_steps > batch_size ||
                (answer != nullptr && answer->size() - size_before > batch_size * bytes_per_step)) {
                next_key_ = each.key;
                is_complete = false;
                break;
            }
            remove(from, to, each, answer);
            row_steps += steps_of_shared_row(each.key);
        }
        spend(steps, row_steps);
        spend(steps, answer != nullptr ? (answer->size() - size_before) / bytes_per_step : 0);
    }
    if (answer != nullptr) {
        append_field(*answer, deleted_field, deleted_count_);
    }
    return true;
}

void range_deletion::remove(
    const versions& from, changes& to, const doomed_key& key, bytes* answer
) {
    ++deleted_count_;
    if (answer != nullptr && request_.prev_kv) {
        const event_record old = from.events().read(key.record.changes.newest);
        const key_value previous{
            key.key,
            old.create_revision,
            key.record.mod_revision(),
            old.version,
            old.value,
            old.lease};
        append_field(*answer, prev_kvs_field, previous);
    }
    to.remove(key.key, key.record);
}

} // namespace conclave::kv
