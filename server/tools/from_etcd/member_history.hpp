/// Follows the members of an etcd cluster through its write-ahead log.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace conclave::migration {

struct etcd_member {
    std::uint64_t id{};
    std::string name; ///< empty if it was added and has never started
    std::vector<std::string> peer_urls;
    bool is_learner = false;

    friend bool operator==(const etcd_member&, const etcd_member&) = default;
};

/// An entry of the log that concerns a member.
struct member_entry {
    bool changes_members = false; ///< else a member publishes its name
    bytes content;
};

/// Returns true for a request in the log by which a member publishes its name.
[[nodiscard]] bool publishes_member(bytes_view request);

/// The log also holds the changes that etcd has refused. They are refused here by the same rules.
/// The commands may throw `damage`.
class member_history {
public:
    /// Begins with the content of a file `member/snap/*.snap`.
    void load(bytes_view raft_snapshot);

    /// Takes the next entry, which the snapshot may contain already.
    /// @param admits_learner  tells whether etcd had room for the learner with that id
    void apply(
        std::uint64_t index,
        const member_entry& entry,
        function_ref<bool(std::uint64_t id)> admits_learner
    );

    /// The last entry that the snapshot contains; 0 without one.
    [[nodiscard]] std::uint64_t index() const { return index_; }

    /// In ascending order of their ids.
    [[nodiscard]] std::vector<etcd_member> members() const;

private:
    void load_store(bytes_view store);
    void change(bytes_view encoded, function_ref<bool(std::uint64_t id)> admits_learner);
    void take_missing_name(bytes_view encoded);
    void publish(bytes_view request);
    [[nodiscard]] bool has_taken_url(const etcd_member& which) const;

    std::uint64_t index_ = 0;
    std::map<std::uint64_t, etcd_member> members_;
    std::set<std::uint64_t> removed_;
};

} // namespace conclave::migration
