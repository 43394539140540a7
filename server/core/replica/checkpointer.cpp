#include "server/core/replica/checkpointer.hpp"

#include "server/core/replica/congestion.hpp"

#include <conclave/assert.hpp>

#include <algorithm>

namespace conclave::replica {

namespace {

/// Long work and input wait for a checkpoint, so one must be due before they do.
checkpoint_settings checkpoint_settings_of(const settings& configured) {
    checkpoint_settings made = configured.checkpoint;
    made.dirty_size_max = std::min(made.dirty_size_max, configured.flow.long_work_backlog_max());
    return made;
}

} // namespace

checkpointer::checkpointer(context& shared, admission& room)
    : shared_(shared)
    , room_(room)
    , schedule_(checkpoint_settings_of(shared.configured), shared.last_applied()) {}

void checkpointer::on_applied(const zab::entry& committed) {
    schedule_.count_transaction();
    room_.disk.count_logged(committed.body.size());
}

void checkpointer::on_disk_space(const disk_space& measured) {
    room_.disk.set_space(measured);
    if (!schedule_.is_running() &&
        room_.disk.may_gain_by_checkpoint(
            shared_.last_applied(), room_.unsaved_rows(), shared_.now.monotonic
        )) {
        schedule_.request();
    }
}

/// Such a checkpoint may rewrite many pages.
bool checkpointer::has_many_scattered_rows() const {
    return shared_.state.active_scattered_count() > flow_.scattered_count_max &&
           !room_.disk.has_checkpoint_failed();
}

void checkpointer::start_if_due() {
    if (schedule_.is_running() || shared_.needs_restart()) {
        return;
    }
    const disk_load unsaved = room_.unsaved_rows();
    if (!room_.disk.needs_checkpoint(unsaved) && !has_many_scattered_rows() &&
        !schedule_.is_due(shared_.state.weighted_size(), shared_.now.monotonic)) {
        return;
    }
    if (auto frozen = try_freeze()) {
        room_.disk.on_checkpoint_begun(unsaved);
        shared_.pending.checkpoint = std::move(frozen);
    }
}

/// Returns null if the last checkpoint holds this state already.
std::shared_ptr<const rows::change_set> checkpointer::try_freeze() {
    const zxid applied = shared_.last_applied();
    if (!schedule_.begin(applied, shared_.state.active_size(), shared_.now.monotonic)) {
        return nullptr;
    }
    CONCLAVE_ASSERT(shared_.core == nullptr || applied <= shared_.core->durable()); // I13
    for (service* each : shared_.services) {
        each->save();
    }
    shared_.history.save();
    return shared_.state.freeze(schedule_.take_shrinking());
}

void checkpointer::on_ended(bool succeeded) {
    schedule_.end(succeeded, shared_.now);
    if (succeeded) {
        ++shared_.counted.checkpoints;
        shared_.pending.written = shared_.state.release_frozen();
    } else {
        // The log still holds everything; the next attempt includes later changes too.
        shared_.state.restore_frozen();
    }
    room_.disk.on_checkpoint_ended(
        succeeded, shared_.last_applied(), room_.unsaved_rows(), shared_.now.monotonic
    );
    for (service* each : shared_.services) {
        each->on_checkpoint(succeeded);
    }
}

/// Otherwise a server that has run out of memory would need as much again at each start.
void checkpointer::save_long_replay(function_ref<bool(const rows::change_set&)> commit) {
    const bool is_long = shared_.state.active_size() > flow_.dirty_backlog_max / 4 ||
                         shared_.state.active_scattered_count() / 2 > flow_.scattered_count_max;
    if (const auto frozen = is_long ? try_freeze() : nullptr) {
        const bool succeeded = commit(*frozen);
        schedule_.end(succeeded, shared_.now);
        succeeded ? static_cast<void>(shared_.state.release_frozen())
                  : shared_.state.restore_frozen();
    }
}

double checkpointer::urgency() const {
    if (shared_.core->is_catching_up() || !room_.accepts(work::long_work) ||
        room_.disk.needs_checkpoint(room_.unsaved_rows())) {
        return 1;
    }
    const auto scattered = static_cast<double>(shared_.state.active_scattered_count());
    return std::max(
        schedule_.urgency(shared_.state.weighted_size(), shared_.now.monotonic),
        scattered / static_cast<double>(std::max<std::size_t>(flow_.scattered_count_max, 1))
    );
}

bool checkpointer::is_congested(std::size_t unapplied_size) const {
    const follower_load load{
        room_.backlog(),
        unapplied_size,
        shared_.core->is_catching_up(),
        schedule_.is_running(),
        has_many_scattered_rows()};
    return conclave::replica::is_congested(flow_, load);
}

} // namespace conclave::replica
