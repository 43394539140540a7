#include "server/core/replica/newcomers.hpp"

#include <utility>

namespace conclave::replica {

namespace {

/// A server without a link dials every second.
constexpr std::chrono::seconds refusal_lifetime{5};

/// Other writes wait behind a reconfiguration. A copy that takes longer serves its next attempt.
constexpr std::chrono::seconds catch_up_wait_max{3};
constexpr std::chrono::minutes invitation_lifetime{10};

} // namespace

void newcomers::note_refusal(server_id of, time_point now) {
    constexpr std::size_t count_max = 256; // a server that dials in can claim any id
    std::erase_if(refused_, [now](const auto& each) {
        return now - each.second > refusal_lifetime;
    });
    if (refused_.size() < count_max) {
        refused_[of] = now;
    }
}

bool newcomers::invite(
    const zab::membership& wanted, function_ref<bool(server_id)> is_ready, time_point now
) {
    bool waits = false;
    for (const zab::member& each : wanted.members) {
        auto found = invited_.find(each.id);
        const auto refused = refused_.find(each.id);
        const bool is_asking =
            refused != refused_.end() && now - refused->second <= refusal_lifetime;
        if (is_asking && (found == invited_.end() || found->second.line != each.address)) {
            found = invited_.insert_or_assign(each.id, invitation{each.address, now}).first;
        }
        waits |= found != invited_.end() && now - found->second.since < catch_up_wait_max &&
                 !is_ready(each.id);
    }
    return waits;
}

void newcomers::review(const zab::membership_state& members, time_point now) {
    std::erase_if(invited_, [&](const auto& each) {
        return now - each.second.since > invitation_lifetime || members.find(each.first) != nullptr;
    });
}

std::map<server_id, bytes> newcomers::invited() const {
    std::map<server_id, bytes> lines;
    for (const auto& [id, each] : invited_) {
        lines.emplace(id, each.line);
    }
    return lines;
}

void newcomers::learn(zab::membership of_other) {
    if (of_other.version > newest_.version) {
        newest_ = std::move(of_other);
    }
}

std::optional<bytes> newcomers::newer_line_of(server_id peer, zxid own_version) const {
    const zab::member* const told = newest_.version > own_version ? newest_.find(peer) : nullptr;
    return told != nullptr ? std::optional{told->address} : std::nullopt;
}

} // namespace conclave::replica
