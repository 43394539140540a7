/// The versions of the protocol between servers that the members are known to speak.
#pragma once

#include <conclave/types.hpp>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace conclave::replica {

/// With this knowledge, a step that earlier releases cannot follow need not wait for a member that
/// is away. Each server collects its own, and no result of an entry depends on it.
///
/// A checkpoint keeps it after the row `history`, where earlier releases pass over it. They drop it
/// with their next checkpoint.
class member_versions {
public:
    /// The leader that has founded the ensemble speaks that version; 0: it has not said so.
    void note_founder(std::uint16_t version) { of_founder_ = version; }

    void note_link(server_id peer, std::uint16_t version) {
        std::erase_if(shown_, [peer](const shown& each) { return each.by == peer; });
        shown_.push_back({peer, version});
    }

    /// The log holds an entry that only this version and later ones can take.
    void require(std::uint16_t version) { required_ = std::max(required_, version); }

    [[nodiscard]] std::uint16_t required() const { return required_; }

    /// Returns the version of the last link with the member. One that never had a link counts as
    /// being as new as the founder.
    [[nodiscard]] std::uint16_t of(server_id member) const {
        const auto found = std::ranges::find(shown_, member, &shown::by);
        return found != shown_.end() ? found->version : of_founder_;
    }

    static void fields(auto& archive, auto& record) {
        archive(record.of_founder_, record.required_, record.shown_);
    }

private:
    struct shown {
        server_id by;
        std::uint16_t version{};

        static void fields(auto& archive, auto& record) { archive(record.by, record.version); }
    };

    std::uint16_t of_founder_ = 0;
    std::uint16_t required_ = 0;
    std::vector<shown> shown_; ///< one for each server id at most
};

} // namespace conclave::replica
