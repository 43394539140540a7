/// Checks at the start that the data directory belongs to this server and to its ensemble (zab
/// 5.4).
#include "server/core/replica/replica.hpp"

#include <fmt/format.h>

#include <stdexcept>

#include "conclave/log_line.hpp"

namespace conclave::replica {

std::optional<cluster_id> replica::cluster() const {
    return history_.password_key() ? std::optional{cluster_id_of(*history_.password_key())}
                                   : std::nullopt;
}

bool replica::has_history() const {
    return last_applied() > zxid{} || !recovery_->tail().empty();
}

std::optional<epoch> replica::origin() const {
    const zab::base_state& reached = history_.reached();
    if (!reached.epochs_are_cut || reached.epochs.size() < 2) {
        return std::nullopt;
    }
    return reached.epochs.front().at.in_epoch();
}

/// The data of a standalone server may continue under another server id, because no other server
/// can hold a vote or an acknowledgement of it. The server bootstraps an ensemble again, as with
/// imported data, and so waits for the other voters: one of them may run on a copy.
void replica::take_over_lone_data() {
    const zab::membership_state before = recovery_->members();
    const std::vector<zab::member>& known = before.stable.members;
    const bool is_lone = !before.is_joint && before.stable.version > zxid{} && known.size() == 1 &&
                         known.front().storage == settings_.storage;
    if (settings_.forces_members) {
        log(log_level::warning,
            "the data continue without the other members count={}",
            known.size() - 1);
    } else if (is_lone && known.front().id != settings_.self) {
        log(log_level::info,
            "data of a standalone server continues under another server id before={} now={}",
            known.front().id.value,
            settings_.self.value);
    } else {
        return;
    }
    recovery_->found_anew(settings_.ensemble, [&](const zab::entry& committed) {
        replay(committed, [] {});
    });
    history_.found(settings_.ensemble);
}

/// A copy of another server's directory knows what that one has promised, and would vote as well.
void replica::check_storage() const {
    const zab::membership_state& all = core_->members();
    for (const server_id id : all.servers()) {
        const bool is_its_own = all.find(id)->storage == settings_.storage;
        if (is_its_own && id != settings_.self && settings_.storage != zab::storage_id{}) {
            throw std::runtime_error{fmt::format(
                "the data directory belongs to server {} of the ensemble, but this server has the "
                "id {}: write {} into myid, or start with the data directory of server {}. Keep "
                "this one: it may hold the only copy",
                id.value,
                settings_.self.value,
                id.value,
                settings_.self.value
            )};
        }
    }
}

/// A standalone server without data would wait without end. A member of an ensemble can wait for
/// the others.
void replica::check_beginning() const {
    if (settings_.ensemble.members.size() == 1 && !settings_.may_found &&
        core_->last().at == zxid{}) {
        throw std::runtime_error{
            "the data directory is empty, and db.autocreate=false: restore the data, or, to start "
            "this server without data, make a file \"initialize\" in dataLogDir (in dataDir, if "
            "dataLogDir is not set)"};
    }
}

} // namespace conclave::replica
