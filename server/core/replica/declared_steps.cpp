#include "server/core/replica/declared_steps.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace conclave::replica {

namespace {

class step_planner {
public:
    step_planner(
        const configured_members& files,
        const zab::membership& in_force,
        const zab::membership& declared,
        function_ref<bool(server_id)> has_caught_up
    )
        : files_(files), in_force_(in_force), declared_(declared), has_caught_up_(has_caught_up) {}

    /// Precondition: the files of both quorums have the declared list.
    [[nodiscard]] declared_step plan(server_id leader) const {
        if (lists_same_servers(in_force_, declared_)) {
            return change_lines();
        }
        if (!declared_.is_quorum([this](const zab::member& each) { return is_ready(each); })) {
            return await(declared_.members);
        }
        if (is_grouped(in_force_) || is_grouped(declared_)) {
            return change_groups();
        }
        for (const zab::member& each : declared_.members) {
            if (must_join(each) && is_ready(each)) {
                return change(each.id, "catch up and join");
            }
        }
        const zab::member* const leaver = next_to_leave(leader);
        if (leaver != nullptr && may_leave(*leaver)) {
            return change(leaver->id, declared_.find(leaver->id) != nullptr ? "observe" : "leave");
        }
        return await(declared_.members);
    }

    /// Names the servers that keep the declared list from having both quorums.
    [[nodiscard]] declared_step await_agreement() const {
        const bool is_known_to_voters = files_.agree_on(declared_, in_force_);
        return await(is_known_to_voters ? declared_.members : in_force_.members);
    }

private:
    [[nodiscard]] static bool is_grouped(const zab::membership& list) {
        return std::ranges::any_of(list.members, [](const auto& each) { return each.group != 0; });
    }

    [[nodiscard]] awaited obstacle_of(server_id id) const {
        const zab::membership* const listed = files_.list_of(id);
        if (listed == nullptr) {
            return awaited::connection;
        }
        if (!lists_same_servers(*listed, declared_)) {
            return awaited::file;
        }
        return has_caught_up_(id) ? awaited::nothing : awaited::catch_up;
    }

    [[nodiscard]] bool is_ready(const zab::member& which) const {
        return obstacle_of(which.id) == awaited::nothing;
    }

    [[nodiscard]] bool must_join(const zab::member& declared) const {
        return declared.is_voter ? !in_force_.is_voter(declared.id)
                                 : in_force_.find(declared.id) == nullptr;
    }

    [[nodiscard]] const zab::member* next_to_leave(server_id leader) const {
        const auto rank = [&](const zab::member& of) {
            const bool is_unlinked = obstacle_of(of.id) == awaited::connection;
            return std::tuple{!of.is_voter, is_unlinked, of.id != leader, !is_ready(of)};
        };
        const zab::member* best = nullptr;
        for (const zab::member& each : in_force_.members) {
            const bool must_leave =
                each.is_voter ? !declared_.is_voter(each.id) : declared_.find(each.id) == nullptr;
            if (must_leave && (best == nullptr || rank(each) >= rank(*best))) {
                best = &each;
            }
        }
        return best;
    }

    /// A running voter is the spare for a declared one that is down. A stopped one only raises the
    /// quorum.
    [[nodiscard]] bool may_leave(const zab::member& leaver) const {
        const bool is_spare = files_.list_of(leaver.id) != nullptr;
        return !leaver.is_voter || std::ranges::none_of(declared_.members, [&](const auto& each) {
            return each.is_voter && (must_join(each) || (is_spare && !is_ready(each)));
        });
    }

    /// Gives one server its declared line, or removes it.
    [[nodiscard]] declared_step change(server_id id, bytes_view verb) const {
        const zab::membership lines = files_.with_agreed_addresses(declared_);
        zab::membership next = in_force_;
        std::erase_if(next.members, [id](const zab::member& each) { return each.id == id; });
        if (const zab::member* const line = lines.find(id)) {
            next.members.push_back(*line);
            std::ranges::sort(next.members, {}, &zab::member::id);
        }
        for (zab::member& each : next.members) {
            if (each.address.empty() && lines.find(each.id) != nullptr) { // it ran standalone
                each.address = lines.find(each.id)->address;
            }
        }
        return {awaited::catch_up, fmt::format("server {} to {}", id.value, verb), std::move(next)};
    }

    /// A part of a change of groups has quorums that the operator never chose, so it is one step.
    [[nodiscard]] declared_step change_groups() const {
        declared_step step = await(declared_.members);
        if (step.awaits == awaited::nothing) {
            step = {awaited::catch_up, "the groups to change", files_.change_of(in_force_)};
        }
        return step;
    }

    /// Identical files decide whole lines, with the ports for clients. Files that differ, such as
    /// by 0.0.0.0 in the own line, decide only the addresses between servers.
    [[nodiscard]] declared_step change_lines() const {
        const bool are_identical = std::ranges::all_of(declared_.members, [&](const auto& each) {
            return files_.list_of(each.id) != nullptr && *files_.list_of(each.id) == declared_;
        });
        std::optional next = are_identical ? std::optional{declared_} : files_.change_of(in_force_);
        for (std::size_t index = 0; next && index < next->members.size(); ++index) {
            // The server has not been restarted with its new line, which may be a mistake.
            const zab::member& known = in_force_.members[index];
            const zab::member* const own = files_.list_of(known.id)->find(known.id);
            if (own != nullptr && own->address == known.address) {
                next->members[index].address = known.address;
            }
        }
        constexpr auto line = &zab::member::address;
        if (!next || std::ranges::equal(next->members, in_force_.members, {}, line, line)) {
            return {};
        }
        return {awaited::catch_up, "the addresses to change", std::move(next)};
    }

    [[nodiscard]] declared_step await(const std::vector<zab::member>& servers) const {
        constexpr std::array<std::pair<awaited, bytes_view>, 3> phrases{
            {{awaited::connection, "connect"},
             {awaited::file, "read the same server lines"},
             {awaited::catch_up, "catch up"}}};
        declared_step step;
        for (const auto& [obstacle, phrase] : phrases) {
            std::vector<std::uint32_t> ids;
            for (const zab::member& each : servers) {
                if (obstacle_of(each.id) == obstacle) {
                    ids.push_back(each.id.value);
                }
            }
            if (!ids.empty()) {
                step.awaits = step.text.empty() ? obstacle : step.awaits;
                step.text += fmt::format(
                    "{}server{} {} to {}",
                    step.text.empty() ? "" : ", and for ",
                    ids.size() == 1 ? "" : "s",
                    fmt::join(ids, ", "),
                    phrase
                );
            }
        }
        return step;
    }

    const configured_members& files_;
    const zab::membership& in_force_;
    const zab::membership& declared_;
    function_ref<bool(server_id)> has_caught_up_;
};

} // namespace

declared_step next_declared_step(
    const configured_members& files,
    const zab::membership& in_force,
    server_id leader,
    function_ref<bool(server_id)> has_caught_up
) {
    declared_step step;
    // The agreed list need not be the own one: the file of a leaving leader may never be changed.
    if (const zab::membership* const agreed = files.agreed_list(in_force)) {
        step = step_planner{files, in_force, *agreed, has_caught_up}.plan(leader);
    }
    if (step.awaits == awaited::nothing && !files.agrees_with(in_force)) {
        step = step_planner{files, in_force, files.own(), has_caught_up}.await_agreement();
    }
    return step;
}

} // namespace conclave::replica
