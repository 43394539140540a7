/// The calls of etcd clients for a scenario.
#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/lock_messages.hpp"
#include "server/core/etcd/kv/messages/messages.hpp"
#include "test/search/stage.hpp"
#include "test/support/wire_client.hpp"

#include <fmt/core.h>

namespace conclave::search {

namespace {

using kv::method;

constexpr std::size_t key_state_size_max = std::size_t{32} << 20U;
constexpr std::size_t call_size_max = 1'500'000;
constexpr std::size_t calls_size_max = std::size_t{48} << 20U;
constexpr std::size_t size_per_call = 600; // for its work, which is like that of so many bytes

/// Nests the parts, so that each Txn stays within the limit of operations.
kv::txn_request nested(std::vector<kv::txn_request> parts) {
    constexpr std::size_t group_size = 32;
    while (parts.size() > 1) {
        std::vector<kv::txn_request> groups((parts.size() + group_size - 1) / group_size);
        for (std::size_t index = 0; index < parts.size(); ++index) {
            groups[index / group_size].success.emplace_back().request = std::move(parts[index]);
        }
        parts = std::move(groups);
    }
    return std::move(parts.front());
}

class key_play {
public:
    key_play(const scenario& what, stage& on)
        : what_(what)
        , on_(on)
        , padding_(std::min(what.name_size - 1, call_size_max / 3), 'k')
        , value_(what.value_size, 'v')
        , count_(fit(what.item_count, item_size(), key_state_size_max))
        , lease_count_(what.item_kind % 2 == 0 ? 0 : what.right_count) {}

    void make_state() {
        if (what_.meanwhile() == trouble::no_leader) {
            return;
        }
        for (std::size_t number = 0; number < lease_count_; ++number) {
            call(1, method::lease_grant, kv::lease_grant_request{60, lease_of(number)});
        }
        const std::size_t version_count =
            fit(what_.depth, count_ * item_size(), key_state_size_max);
        for (std::size_t number = 0; number < count_ * version_count; ++number) {
            call(
                1, method::put, kv::put_request{key_of(number % count_), value_, lease_of(number)}
            );
        }
        if (what_.meanwhile() == trouble::budget) {
            const zookeeper::connection_id setter = on_.open_session();
            bytes path = "/zookeeper/quota";
            for (const char* const name : {"/zookeeper", "/keys", "/k", "/zookeeper_limits"}) {
                on_.send(
                    setter, test::create_frame(1, path += name, "readRate=1000,writeRate=1000")
                );
            }
        }
    }

    void add_watchers() {
        const std::size_t size = size_per_call + 2 * padding_.size();
        const std::size_t stream_count = fit(what_.watcher_count, size, calls_size_max);
        const std::size_t count = fit(what_.watch_count, stream_count * size, calls_size_max);
        const std::size_t kind = what_.watch_kind;
        on_.allow_heap(stream_count * count * size);
        for (std::size_t stream = 0, number = 0; stream < stream_count; ++stream) {
            const auto connection =
                static_cast<std::uint32_t>(10'000 + stream % what_.client_count);
            streams_.push_back(on_.call(connection, method::watch, {}));
            for (const std::size_t end = number + count; number < end; ++number) {
                const bytes key = kind % 4 == 0 ? key_of(number) : kind % 4 == 1 ? key_of(0) : "k";
                const bytes range_end = kind % 4 < 2    ? ""
                                        : kind % 4 == 2 ? "l"
                                                        : fmt::format("l{}", number);
                kv::watch_create_request asked{};
                asked.key = key;
                asked.range_end = range_end;
                asked.start_revision = (kind & 4U) != 0 ? 1 : 0;
                asked.prev_kv = (kind & 8U) != 0;
                asked.filters.assign((kind & 16U) != 0 ? 1 : 0, kv::watch_filter::no_put);
                on_.send(streams_.back(), kv::encode(kv::watch_request{asked}));
            }
        }
    }

    void act() {
        if (what_.what() == action::expire_leases) {
            return on_.pass_time(std::chrono::seconds{70});
        }
        const std::size_t range_count =
            what_.what() == action::txn_ranges && !has_option(1) ? what_.operation_count : 1;
        // One answer needs up to twice its size (docs/etcd.md), and reserves once more while it
        // grows.
        on_.allow_heap(
            3 * std::min(range_count * count_ * item_size(), kv::default_answer_size_max)
        );
        std::size_t left = calls_size_max;
        for (std::uint32_t client = 2; client < 2 + what_.client_count && left != 0; ++client) {
            size_ = 0;
            for (std::size_t count = 0;
                 count < what_.request_count && size_ < calls_size_max / what_.client_count;
                 ++count) {
                make_call(client);
            }
            rows::spend(left, size_);
        }
    }

private:
    [[nodiscard]] std::size_t item_size() const {
        return size_per_call + padding_.size() + value_.size();
    }

    [[nodiscard]] bytes key_of(std::size_t number) const {
        return fmt::format("k{}{}", padding_, number);
    }

    [[nodiscard]] std::int64_t lease_of(std::size_t number) const {
        return lease_count_ == 0 ? 0 : static_cast<std::int64_t>(1 + number % lease_count_);
    }

    [[nodiscard]] bool has_option(std::size_t bit) const { return (what_.request_kind & bit) != 0; }

    [[nodiscard]] kv::range_request range() const {
        kv::range_request asked{"k", "l"};
        asked.count_only = has_option(1);
        asked.sort_order = has_option(2) ? kv::sort_order::descend : kv::sort_order::none;
        asked.sort_target = has_option(4) ? kv::sort_target::value : kv::sort_target::key;
        asked.revision = has_option(8) ? on_.revision() / 2 : 0;
        asked.limit = has_option(16) ? 1 : 0;
        return asked;
    }

    [[nodiscard]] bytes txn() {
        constexpr std::size_t part_size = 60;
        const bool has_keys = what_.what() == action::txn_puts || has_option(8);
        const std::size_t size = 24 + (has_keys ? padding_.size() : 0) +
                                 (what_.what() == action::txn_puts ? value_.size() : 0);
        const std::size_t count = fit(what_.operation_count, size, call_size_max);
        std::deque<bytes> keys;
        std::vector<kv::txn_request> parts((count + part_size - 1) / part_size);
        for (std::size_t index = 0; index < count; ++index) {
            kv::txn_request& part = parts[index / part_size];
            const bytes_view key =
                keys.emplace_back(has_keys ? key_of(has_option(16) ? 0 : index) : "k");
            const bytes_view end = has_keys ? "" : "l";
            if (what_.what() == action::txn_compares) {
                const auto target =
                    has_option(1) ? kv::compare_target::value : kv::compare_target::mod;
                part.compare.push_back(
                    {.result = kv::compare_result::greater,
                     .target = target,
                     .key = key,
                     .range_end = end}
                );
            } else if (what_.what() == action::txn_puts) {
                part.success.push_back({kv::put_request{
                    key, has_option(2) ? value_ : bytes_view{}, lease_of(index), has_option(1)}});
            } else if (what_.what() == action::txn_deletes) {
                part.success.push_back({kv::delete_range_request{key, end, has_option(1)}});
            } else {
                part.success.push_back({range()});
            }
        }
        if (has_option(4)) {
            parts.front().success.push_back({kv::put_request{"other", "1"}});
        }
        return kv::encode(nested(std::move(parts)));
    }

    void make_call(std::uint32_t from) {
        const std::size_t number = call_count_++;
        switch (what_.what()) {
        case action::put:
            return call(
                from,
                method::put,
                kv::put_request{key_of(number % count_), value_, lease_of(number), has_option(1)}
            );
        case action::range:
            return call(from, method::range, range());
        case action::range_stream:
            return call(from, method::range_stream, range());
        case action::delete_range:
            return call(
                from, method::delete_range, kv::delete_range_request{"k", "l", has_option(1)}
            );
        case action::compact:
            return call(
                from, method::compact, kv::compaction_request{on_.revision(), has_option(1)}
            );
        case action::hash:
            return call(from, method::hash_kv, kv::empty_request{});
        case action::lease_revoke:
            return call(from, method::lease_revoke, kv::lease_request{lease_of(number)});
        case action::lease_time_to_live:
            return call(
                from,
                method::lease_time_to_live,
                kv::lease_time_to_live_request{lease_of(number), has_option(1)}
            );
        case action::lease_leases:
            return call(from, method::lease_leases, kv::empty_request{});
        case action::lease_keep_alive:
            return send(
                on_.call(from, method::lease_keep_alive, {}), kv::lease_request{lease_of(number)}
            );
        case action::lock:
            return call(
                from,
                method::lock,
                kv::lock_request{key_of(has_option(1) ? number : 0), lease_of(number)}
            );
        case action::observe:
            call(from, method::observe, kv::leader_request{key_of(0)});
            return call(
                from,
                method::put,
                kv::put_request{key_of(0) + "/1", has_option(1) ? value_ : bytes_view{}}
            );
        case action::watch_progress:
            return send(
                streams_.at(number % streams_.size()),
                kv::watch_request{kv::watch_progress_request{}}
            );
        default:
            return begin(from, method::txn, txn());
        }
    }

    void call(std::uint32_t from, method what, const auto& request) {
        begin(from, what, kv::encode(request));
    }

    void begin(std::uint32_t from, method what, bytes request) {
        size_ += size_per_call + request.size();
        on_.call(from, what, std::move(request));
    }

    void send(kv::call_id on, const auto& message) {
        size_ += size_per_call;
        on_.send(on, kv::encode(message));
    }

    const scenario& what_;
    stage& on_;
    const bytes padding_;
    const bytes value_;
    const std::size_t count_;
    const std::size_t lease_count_;
    std::vector<kv::call_id> streams_;
    std::size_t call_count_ = 0;
    std::size_t size_ = 0; ///< of the calls of one client
};

} // namespace

void play_keys(const scenario& what, stage& on) {
    key_play play{what, on};
    play.make_state();
    on.begin(phase::watches);
    play.add_watchers();
    on.begin(phase::action);
    play.act();
}

} // namespace conclave::search
