/// The requests of etcd clients.
#pragma once

#include "test/simulation/ensemble/key_book.hpp"
#include "test/simulation/ensemble/key_plan.hpp"
#include "test/simulation/ensemble/key_watch.hpp"

#include <array>
#include <deque>

namespace conclave::ensemble {

inline constexpr std::array<const char*, 12> hot_keys{
    "a", "b", "c", "dir", "dir/1", "dir/2", "dir/3", "dir/3/x", "dir0", "e", "f", "z"};

struct drawn_request {
    kv::method what{};
    bytes message;
    kv::error objection = kv::error::none; ///< with which every server must refuse it
    bool is_serializable = false;
};

/// Draws the requests of one client, valid ones and some that must be refused.
class key_requests {
public:
    /// The last two must outlive this.
    key_requests(
        std::uint32_t client, random_source random, const key_plan& plan, const key_book& book
    )
        : client_(client), random_(random), plan_(plan), book_(book) {}

    [[nodiscard]] drawn_request read();
    [[nodiscard]] drawn_request write();
    [[nodiscard]] watch_wish watch();

    /// `leases`: those of this client.
    void use_leases(std::vector<std::int64_t> leases) { leases_ = std::move(leases); }

private:
    struct range {
        bytes_view key;
        bytes_view end;
    };

    /// The keys that a Txn may still change, so that none is changed twice against the rules.
    struct txn_room {
        std::set<bytes_view> put;
        range deleted;
    };

    [[nodiscard]] bytes_view kept(bytes text) { return texts_.emplace_back(std::move(text)); }

    [[nodiscard]] bytes_view some_key();
    [[nodiscard]] range some_range();
    [[nodiscard]] std::int64_t some_revision();
    [[nodiscard]] std::int64_t some_lease();
    [[nodiscard]] bytes_view some_value();

    [[nodiscard]] kv::range_request some_read(bool is_serializable);
    [[nodiscard]] kv::put_request some_put();
    [[nodiscard]] kv::delete_range_request some_deletion();
    [[nodiscard]] kv::compare some_condition();
    [[nodiscard]] kv::txn_request some_txn(txn_room& room, int depth);
    [[nodiscard]] kv::request_op some_operation(txn_room& room, int depth);
    [[nodiscard]] txn_room some_room();
    [[nodiscard]] drawn_request grant();
    [[nodiscard]] drawn_request refused_write();

    std::uint32_t client_;
    random_source random_;
    const key_plan& plan_;
    const key_book& book_;
    std::vector<std::int64_t> leases_;
    std::uint64_t value_count_ = 0;
    std::int64_t grant_count_ = 0;
    std::int64_t watch_count_ = 0;
    std::deque<bytes> texts_; ///< of the request that is being drawn
};

} // namespace conclave::ensemble
