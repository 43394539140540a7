/// The part of the replicated state that belongs to no service.
#pragma once

#include "server/core/replica/beginning.hpp"
#include "server/core/replica/history_row.hpp"
#include "server/core/replica/member_versions.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/identity.hpp>

#include <optional>
#include <string_view>

namespace conclave::replica {

/// Body of an EpochStart entry. The key of the first one that an ensemble ever commits becomes its
/// secret.
struct epoch_start {
    secret password_key{};
    std::uint64_t boot{};
    server_id leader;
    std::uint16_t peer_version{}; ///< the highest that the leader speaks; 0: not said
    bool jumps = false; ///< the leader has restored data; counts only if the entry bootstraps

    friend bool operator==(const epoch_start&, const epoch_start&) = default;
};

[[nodiscard]] bytes encode(const epoch_start& from);
[[nodiscard]] std::optional<epoch_start> decode_epoch_start(bytes_view body);

/// Stops the server at an entry that it cannot apply.
/// @throws std::runtime_error with a sentence for the operator
[[noreturn]] void diverged(zxid at, std::string_view what);

/// How far the log is applied, with the members and the secret of the ensemble at that place.
class applied_history {
public:
    /// Continues with the history that `rows` hold; `rows` must outlive this.
    /// @throws rows::corrupt_state if its row is damaged
    explicit applied_history(rows::write_buffer& rows);

    /// Moves to the next committed entry. @return false if its EpochStart cannot be decoded
    [[nodiscard]] bool advance_to(const zab::entry& next);

    /// The members until an entry names them: the configuration does.
    void found(const zab::membership& founders);

    /// Writes the history and the versions into the rows, for the next checkpoint.
    void save();

    /// Writes `row` alone, for data that other servers will begin with.
    void save(const history_row& row);

    [[nodiscard]] member_versions& versions() { return versions_; }

    [[nodiscard]] const member_versions& versions() const { return versions_; }

    [[nodiscard]] const beginning& began() const { return began_; }

    /// The first epoch after the newest restore; 0 if there was none.
    [[nodiscard]] epoch restore_epoch() const { return restore_epoch_; }

    /// True if the last entry that was applied is the first one after a restore.
    [[nodiscard]] bool has_just_jumped() const {
        return restore_epoch_ != epoch{} && last_applied().at == zxid{restore_epoch_, 0};
    }

    /// True if the last EpochStart that was applied since the start is of a release up to 0.2.0.
    [[nodiscard]] bool is_epoch_of_early_release() const { return is_epoch_of_early_release_; }

    /// How far the history is applied, with the members at that place.
    [[nodiscard]] const zab::base_state& reached() const { return history_.applied; }

    [[nodiscard]] const zab::position& last_applied() const { return history_.applied.at; }

    [[nodiscard]] const zab::membership_state& members() const { return history_.applied.members; }

    [[nodiscard]] const history_row& row() const { return history_; }

    /// The secret of the ensemble; nothing before its first epoch.
    [[nodiscard]] std::optional<secret> password_key() const;

    /// The members as clients see them, if they are other than those of version `known`. Empty if
    /// they are not, and for a standalone server.
    [[nodiscard]] bytes text_of_members_since(zxid known) const;

private:
    rows::write_buffer& rows_;
    history_row history_;
    member_versions versions_;
    beginning began_;
    epoch restore_epoch_;
    bool is_epoch_of_early_release_ = false;
};

} // namespace conclave::replica
