/// The keys and leases of etcd clients after the agreed history: all answers and events are
/// compared with them. A second, slow and simple implementation of server/core/etcd/kv.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "test/simulation/ensemble/key_versions.hpp"

#include <unordered_map>

namespace conclave::ensemble {

struct lease_life {
    std::int64_t ttl{}; ///< seconds
    zxid granted;
    zxid ended; ///< zero: it exists

    [[nodiscard]] bool exists() const { return ended == zxid{}; }
};

/// The outcome of a write.
struct decided_order {
    zxid at;
    kv::method what{};
    kv::error failed = kv::error::none;
    bytes answer;              ///< without its header
    std::int64_t revision = 1; ///< after it, as the rest
    std::int64_t compacted{};
    std::int64_t live_size{};
    std::int64_t charged_size{}; ///< the most that the quota can have counted up to here
};

/// The most that the quota may count for a request while it is in flight.
[[nodiscard]] std::int64_t charge_for(bytes_view request);

/// Clients mark their writes with a number that no other request has, in a field that the server
/// does not know and therefore keeps. 0: none.
[[nodiscard]] std::uint64_t tag_of(bytes_view request);
void add_tag(bytes& request, std::uint64_t tag);

class key_book {
public:
    // ---- orders ----

    /// Carries out the next order. @throws violation if it was carried out before (K3)
    void append(zxid at, const kv::order& what);

    /// The write with that tag; null if it is not in the history.
    [[nodiscard]] const decided_order* find(std::uint64_t tag) const;

    /// The newest request for that lease, whether it was granted or not; null if there is none.
    [[nodiscard]] const decided_order* find_grant(std::int64_t lease) const;

    [[nodiscard]] const std::vector<decided_order>& orders() const { return orders_; }

    /// After the newest order up to `at`.
    [[nodiscard]] const decided_order& state_at(zxid at) const;

    [[nodiscard]] const decided_order& newest() const {
        return orders_.empty() ? empty_ : orders_.back();
    }

    /// The order that began the revision; zero for that of an empty store.
    [[nodiscard]] zxid place_of(std::int64_t revision) const;

    // ---- reads ----

    [[nodiscard]] const key_versions& keys() const { return keys_; }

    /// The answer to a Range, or to a Txn that only reads, without its header.
    [[nodiscard]] bytes read(kv::method what, bytes_view request, std::int64_t revision) const;

    /// The error with which such a read must end in a state.
    [[nodiscard]] kv::error
    objection_to(kv::method what, bytes_view request, const decided_order& in) const;

    // ---- leases ----

    /// Null if it was never granted.
    [[nodiscard]] const lease_life* lease(std::int64_t id) const;

    /// The leases that exist, with their TTLs in seconds.
    [[nodiscard]] const std::map<std::int64_t, std::int64_t>& ttls() const { return ttls_; }

private:
    /// The outcome of an order.
    struct result {
        kv::error failed = kv::error::none;
        bytes answer;
    };

    [[nodiscard]] result carry_out(zxid at, const kv::order& what);
    [[nodiscard]] result put(const kv::put_request& what);
    [[nodiscard]] result run(const kv::txn_request& what);
    [[nodiscard]] result compact(std::int64_t revision);
    [[nodiscard]] result grant(zxid at, const kv::lease_grant_request& what);
    [[nodiscard]] result revoke(zxid at, std::int64_t lease);

    [[nodiscard]] kv::put_response write(const kv::put_request& what);
    [[nodiscard]] kv::delete_range_response remove(const kv::delete_range_request& what);
    void remove(bytes_view key);

    [[nodiscard]] kv::error check_key(const kv::put_request& what) const;
    [[nodiscard]] kv::error check_lease(const kv::put_request& what) const;
    [[nodiscard]] kv::error check_puts(const kv::txn_request& what) const;
    [[nodiscard]] kv::error
    check_ranges(const kv::txn_request& what, const decided_order& in) const;

    /// `writer`: this object, or null if the Txn only reads.
    [[nodiscard]] kv::txn_response
    respond(const kv::txn_request& what, std::int64_t before, key_book* writer) const;

    [[nodiscard]] const std::vector<kv::request_op>&
    branch_of(const kv::txn_request& what, std::int64_t revision) const;

    /// The revision that the order under way has reached.
    [[nodiscard]] std::int64_t present() const { return revision_ + (has_changed_ ? 1 : 0); }

    key_versions keys_;
    std::map<std::int64_t, lease_life> leases_; ///< ended ones too
    std::map<std::int64_t, std::int64_t> ttls_;
    std::vector<decided_order> orders_;
    std::unordered_map<std::uint64_t, std::size_t> tagged_; ///< indexes of orders
    std::unordered_map<std::int64_t, std::size_t> grants_;  ///< the same by lease
    std::int64_t revision_ = 1;
    std::int64_t compacted_ = 0;
    bool has_changed_ = false; ///< the order under way has changed a key
    decided_order empty_;      ///< before the first one
};

} // namespace conclave::ensemble
