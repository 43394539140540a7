/// A second implementation of etcd's keys, which is slow and simple.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/state.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace conclave::test {

/// Keeps all versions of all keys forever. Answers are texts, as `describe` writes them.
class key_model {
public:
    struct version {
        kv::change_place at;
        std::int64_t create_revision{}; ///< 0: the key is deleted
        std::int64_t number{};
        std::int64_t lease{};
        bytes value;
    };

    struct event {
        kv::change_place at;
        bytes key;
        bool is_deletion = false;
    };

    /// Carries out an order.
    std::string apply(kv::method what, bytes_view request);

    /// Answers a Range with the newest revision that it can see.
    [[nodiscard]] std::string read(const kv::range_request& what) const;

    /// The key as it was at a revision; nothing if it did not exist.
    [[nodiscard]] std::optional<kv::key_value> find(const bytes& key, std::int64_t at) const;

    [[nodiscard]] std::int64_t revision() const { return revision_; }

    [[nodiscard]] std::int64_t compacted() const { return compacted_; }

    [[nodiscard]] const std::vector<event>& events() const { return events_; }

    [[nodiscard]] std::vector<kv::key_value>
    find_all(bytes_view key, bytes_view range_end, std::int64_t at) const;

private:
    using decisions = std::map<const kv::txn_request*, bool>;

    [[nodiscard]] std::int64_t now() const { return revision_ + (change_count_ == 0 ? 0 : 1); }

    kv::change_place next_place() { return {revision_ + 1, change_count_++}; }

    void finish();
    [[nodiscard]] kv::error check_put(const kv::put_request& what, bool checks_lease_first) const;
    [[nodiscard]] kv::error check_revision(std::int64_t asked) const;
    [[nodiscard]] bool holds(const kv::compare& what) const;
    void decide(const kv::txn_request& txn, decisions& into) const;
    template <class Check>
    [[nodiscard]] kv::error
    check_all(const kv::txn_request& txn, const decisions& taken, Check check) const;

    std::string put(const kv::put_request& what);
    std::string remove(const kv::delete_range_request& what);
    void remove(const bytes& key);
    std::string run(const kv::txn_request& txn, const decisions& taken);
    [[nodiscard]] std::string range(const kv::range_request& what) const;
    std::string revoke(std::int64_t lease);
    std::string compact(std::int64_t revision);

    std::map<bytes, std::vector<version>> keys_;
    std::set<std::int64_t> leases_;
    std::vector<event> events_;
    std::int64_t revision_ = 1;
    std::int64_t compacted_ = -1;
    std::uint32_t change_count_ = 0;
};

/// The text of a response; "@5" is the revision in the header of an operation.
[[nodiscard]] std::string describe(const kv::range_response& from);
[[nodiscard]] std::string describe(const kv::put_response& from);
[[nodiscard]] std::string describe(const kv::delete_range_response& from);
[[nodiscard]] std::string describe(const kv::txn_response& from);

/// The text of the result of an order.
[[nodiscard]] std::string describe(kv::method what, const kv::outcome& from);

[[nodiscard]] std::string describe(kv::error which);

} // namespace conclave::test
