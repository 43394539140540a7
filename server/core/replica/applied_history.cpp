#include "server/core/replica/applied_history.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zab/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace conclave::replica {

namespace {

history_row read_history(const rows::write_buffer& rows) {
    const std::optional<bytes_view> row = rows.get(rows::table::meta, history_key);
    if (!row) {
        return history_row{};
    }
    std::optional<history_row> read = decode_history_row(*row);
    if (!read) {
        throw rows::corrupt_state{rows::table::meta, history_key, "the row is damaged"};
    }
    return *std::move(read);
}

/// Earlier releases and tools end the row before the parts that follow the history.
template <class Part>
Part read_if_present(jute::reader& in) {
    Part read{};
    in(read);
    return in.ok() ? read : Part{};
}

} // namespace

std::optional<history_row> decode_history_row(bytes_view encoded) {
    history_row row;
    jute::reader in{encoded};
    in(row);
    const bool is_whole =
        in.ok() && (row.password_key.empty() || row.password_key.size() == sizeof(secret));
    return is_whole ? std::optional{std::move(row)} : std::nullopt;
}

bytes encode(const epoch_start& from) {
    bytes out;
    jute::writer{out}(
        bytes_view{from.password_key.data(), from.password_key.size()}, from.boot, from.leader
    );
    if (from.peer_version != 0 || from.jumps) {
        jute::writer{out}(from.peer_version);
    }
    if (from.jumps) {
        jute::writer{out}(from.jumps);
    }
    return out;
}

std::optional<epoch_start> decode_epoch_start(bytes_view body) {
    jute::reader in{body};
    epoch_start read;
    bytes_view key;
    in(key, read.boot, read.leader);
    if (!in.ok() || key.size() != read.password_key.size()) {
        return std::nullopt;
    }
    std::copy(key.begin(), key.end(), read.password_key.begin());
    if (in.rest().size() >= sizeof read.peer_version) {
        in(read.peer_version);
    }
    if (!in.rest().empty()) {
        in(read.jumps);
    }
    return read;
}

void diverged(zxid at, std::string_view what) {
    throw std::runtime_error{fmt::format(
        "the transaction at zxid 0x{:x} does not fit the state: {}. The data directory is damaged, "
        "or was changed by another program: restore it from a backup",
        at.value,
        what
    )};
}

applied_history::applied_history(rows::write_buffer& rows)
    : rows_(rows), history_(read_history(rows)) {
    jute::reader in{rows.get(rows::table::meta, history_key).value_or(bytes_view{})};
    read_if_present<history_row>(in);
    versions_ = read_if_present<member_versions>(in);
    began_ = read_if_present<beginning>(in);
    history_.awaits_jump = read_if_present<bool>(in);
    restore_epoch_ = read_if_present<epoch>(in);
}

/// The key in the first EpochStart that an ensemble ever commits becomes its secret.
bool applied_history::advance_to(const zab::entry& next) {
    zab::base_state& reached = history_.applied;
    reached.at = next.where();
    const bool is_cut = zab::add_place(reached.epochs, reached.at);
    reached.epochs_are_cut = reached.epochs_are_cut || is_cut;
    history_.time_ms = next.time_ms;
    if (next.kind == zab::entry_kind::epoch_start) {
        const std::optional<zab::epoch_start> begin = zab::decode_epoch_start(next.body);
        const std::optional<epoch_start> start =
            begin ? decode_epoch_start(begin->application) : std::nullopt;
        if (!start) {
            return false;
        }
        is_epoch_of_early_release_ = start->peer_version == 0;
        if (begin->founds) {
            versions_.note_founder(start->peer_version);
            began_ = {next.time_ms, next.at.in_epoch(), next.previous != zxid{}};
            history_.awaits_jump = false;
        }
        if (begin->founds && start->jumps) {
            restore_epoch_ = next.at.in_epoch();
            versions_.require(peer_version_of_restores);
        }
        if (history_.password_key.empty()) {
            history_.password_key.assign(start->password_key.begin(), start->password_key.end());
        }
    }
    if (next.kind != zab::entry_kind::application) {
        reached.members = zab::members_after(reached.members, next);
    }
    return true;
}

void applied_history::found(const zab::membership& founders) {
    history_.applied.members = {founders, {}, false};
}

std::optional<secret> applied_history::password_key() const {
    if (history_.password_key.empty()) {
        return std::nullopt;
    }
    secret key{};
    std::copy(history_.password_key.begin(), history_.password_key.end(), key.begin());
    return key;
}

void applied_history::save() {
    bytes encoded;
    jute::writer{encoded}(history_, versions_, began_, history_.awaits_jump, restore_epoch_);
    rows_.put(rows::table::meta, history_key, encoded);
}

void applied_history::save(const history_row& row) {
    bytes encoded;
    jute::writer{encoded}(row);
    if (row.awaits_jump) {
        member_versions versions;
        versions.require(peer_version_of_restores);
        jute::writer{encoded}(versions, beginning{}, row.awaits_jump, epoch{});
    }
    rows_.put(rows::table::meta, history_key, encoded);
}

bytes applied_history::text_of_members_since(zxid known) const {
    return members().stable.configured == known ? bytes{} : config_text(members().stable);
}

} // namespace conclave::replica
