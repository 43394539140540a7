/// Follows the changes of the membership, and proposes those that no client asks for
/// (zab 5.1, 5.3).
#pragma once

#include "server/core/replica/configured_members.hpp"
#include "server/core/replica/host.hpp"
#include "server/core/zab/core.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::replica {

/// Owner: the replica; core thread only.
class member_changes {
public:
    /// All must outlive this. `core` may be null while entries are replayed.
    member_changes(
        host& owner, const std::unique_ptr<zab::core>& core, const std::vector<service*>& services
    )
        : host_(owner)
        , settings_(owner.configured())
        , core_(core)
        , services_(services)
        , configured_(settings_.self, settings_.ensemble) {}

    /// The change was asked for on this server. It is answered once it is in force.
    void await_activation(own_write asked) { awaiting_activation_ = std::move(asked); }

    /// An entry about the members was applied; `known`: the version of those in force before it.
    void on_applied(const zab::entry& committed, zxid known);

    /// Another server has sent the members of its configuration file.
    void on_server_lines(server_id from, zab::membership listed);

    void on_link_down(server_id peer) { configured_.forget(peer); }

    /// This server has begun to lead or to follow.
    void on_serving();

    void on_tick();

    /// The text of the members in force, once after each change.
    [[nodiscard]] std::optional<bytes> take_announcement() {
        return std::exchange(announcement_, std::nullopt);
    }

    /// How the own server lines differ from the members, as last logged.
    [[nodiscard]] const bytes& other_lines() const { return other_lines_; }

private:
    [[nodiscard]] const zab::membership& members_in_force() const {
        return host_.history().members().stable;
    }

    void announce_members(bytes text);
    [[nodiscard]] bool may_files_change(const zab::membership& in_force) const;
    void adopt_configured_members();
    void give_awaited_vote();
    void warn_of_delay();
    void warn_of_other_lines();

    host& host_;
    const settings& settings_;
    const std::unique_ptr<zab::core>& core_;
    const std::vector<service*>& services_;
    configured_members configured_;
    std::optional<own_write> awaiting_activation_;
    std::optional<bytes> announcement_;
    bytes other_lines_;
    std::optional<time_point> next_warning_; ///< while a change of the files cannot be proposed
};

} // namespace conclave::replica
