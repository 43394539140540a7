/// Follows the changes of the membership, and proposes those that no client asks for
/// (zab 5.1, 5.3).
#pragma once

#include "server/core/replica/configured_members.hpp"
#include "server/core/replica/declared_status.hpp"
#include "server/core/replica/host.hpp"
#include "server/core/replica/newcomers.hpp"
#include "server/core/zab/core.hpp"

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::replica {

struct declared_step;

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

    /// The own file has these members now; nothing if it is unusable.
    void on_own_lines(std::optional<zab::membership> listed);

    /// See `replica::preview_members`.
    void preview_own_lines(std::optional<zab::membership> listed) { preview_ = std::move(listed); }

    void send_own_lines(server_id to);

    /// A member that has missed a change must admit the servers that the change has added.
    void send_logged_members(server_id to);

    [[nodiscard]] newcomers& outsiders() { return newcomers_; }

    [[nodiscard]] const newcomers& outsiders() const { return newcomers_; }

    /// See `replica::lines_of_outsider`.
    [[nodiscard]] std::vector<bytes> lines_of_outsider(server_id peer) const;

    void on_link_down(server_id peer) { configured_.forget(peer); }

    /// This server has begun to lead or to follow.
    void on_serving();

    /// `linked`: the servers that have a link, with its protocol version.
    void on_tick(const std::map<server_id, std::uint16_t>& linked);

    /// The text of the members in force, once after each change.
    [[nodiscard]] std::optional<bytes> take_announcement() {
        return std::exchange(announcement_, std::nullopt);
    }

    /// How the own server lines differ from the members, as last logged.
    [[nodiscard]] const bytes& other_lines() const { return other_lines_; }

    /// See `ensemble_status::voters_await`.
    [[nodiscard]] bytes voters_await() const;

    [[nodiscard]] declared_status declared() const;

    /// True if the own server lines name that server.
    [[nodiscard]] bool lists(server_id peer) const {
        return configured_.own().find(peer) != nullptr;
    }

private:
    [[nodiscard]] const zab::membership& members_in_force() const {
        return host_.history().members().stable;
    }

    void announce_members(bytes text);
    [[nodiscard]] bool may_files_change(const zab::membership& in_force) const;
    void adopt_configured_members();
    void give_awaited_vote();
    [[nodiscard]] bool is_warning_due();
    void warn_of_delay();
    void warn_of_other_lines();

    // member_changes_declared.cpp
    void approach_declared_members();
    [[nodiscard]] declared_step plan_declared_step(const zab::membership& from) const;
    [[nodiscard]] declared_step await_completion() const;
    [[nodiscard]] declared_step await_files() const;
    [[nodiscard]] bytes own_obstacle() const;

    host& host_;
    const settings& settings_;
    const std::unique_ptr<zab::core>& core_;
    const std::vector<service*>& services_;
    configured_members configured_;
    newcomers newcomers_;
    zxid told_version_; ///< of the membership that all linked servers were sent
    std::optional<own_write> awaiting_activation_;
    std::optional<bytes> announcement_;
    std::optional<zab::membership> preview_;
    bytes other_lines_;
    bool is_file_unusable_ = false;          ///< the own list is the last usable one
    std::optional<time_point> next_warning_; ///< while a change of the files cannot be proposed
};

} // namespace conclave::replica
