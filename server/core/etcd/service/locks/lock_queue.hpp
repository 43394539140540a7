/// The contenders of one lock or election, in the order of their turns.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/messages/messages.hpp"

#include <map>
#include <set>
#include <vector>

namespace conclave::etcd {

/// A copy of the keys of a lock, and the calls of this server that wait for their turn. A change
/// takes logarithmic time and concerns only the calls whose wait it ends.
///
/// The copy may be older than a call. That is safe: no key can appear before one that exists.
/// Owner: `lock_service`.
class lock_queue {
public:
    struct contender {
        std::int64_t create_revision{};
        bytes key;

        friend auto operator<=>(const contender&, const contender&) = default;
    };

    enum class standing { waits, holds, lost };

    struct decision {
        kv::call_id call;
        standing is{};
    };

    /// Replaces the copy with the keys at that revision.
    void load(const std::vector<kv::key_value>& keys, std::int64_t revision);

    /// Applies the next change of the keys.
    void apply(const kv::event& change);

    void add(kv::call_id call, const contender& as) { undecided_.emplace(as, call); }

    void remove(kv::call_id call, const contender& as);

    /// Returns the calls whose standing has changed. Only those that wait stay in the queue.
    /// Precondition: the copy has all changes of its newest revision.
    [[nodiscard]] std::vector<decision> decide();

    /// Null if the lock is free.
    [[nodiscard]] const contender* holder() const {
        return turns_.empty() ? nullptr : &*turns_.begin();
    }

    /// The revision of the copy; 0 before `load`.
    [[nodiscard]] std::int64_t revision() const { return revision_; }

    /// Bytes of memory of the copy, about.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    using call_set = std::set<std::pair<contender, kv::call_id>>;

    static constexpr std::size_t size_per_key = 160;

    void insert(const kv::key_value& added);
    void reconsider(const contender& which);

    std::set<contender> turns_;
    std::map<bytes_view, std::set<contender>::const_iterator> by_key_;
    std::int64_t revision_ = 0;
    std::size_t size_ = 0;
    call_set undecided_;
    call_set waiting_; ///< their keys are in `turns_`
};

} // namespace conclave::etcd
