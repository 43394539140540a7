/// Calls of etcd clients that wait for the budget of their keys.
#pragma once

#include "server/core/etcd/service/call_turns.hpp"
#include "server/core/etcd/service/users/kept_call.hpp"
#include "server/core/replica/prefix_budgets.hpp"

#include <conclave/function_ref.hpp>

#include <list>
#include <map>
#include <tuple>
#include <unordered_map>

namespace conclave::etcd {

/// The calls of one connection, prefix and method wait in a queue of their own, so that they delay
/// no other call. The queues take turns instalment by instalment.
///
/// The calls of a queue that have begun are limited by the weight of their answers, as those of a
/// connection are by its port.
///
/// Owner: `key_calls`; core thread only.
class delayed_calls {
public:
    using time_point = replica::time_point;
    using call_filter = function_ref<bool(const kv::call& what)>;

    enum class admission { passes, waits, has_no_room };

    /// `turns` must outlive this. `size_max`: see `key_settings::delayed_size_max`.
    delayed_calls(call_turns& turns, std::size_t size_max) : turns_(turns), size_max_(size_max) {}

    /// Pays for the call, or keeps it. `is_allowed` is asked if it falls under a budget, since a
    /// call that will be refused must not use up that of others.
    [[nodiscard]] admission admit(const kv::call& what, time_point now, call_filter is_allowed);

    [[nodiscard]] bool has_due(time_point now, call_filter may_begin) const;

    /// Pays for the calls that may begin, and gives them to `begin`.
    void release(time_point now, call_filter may_begin, function_ref<void(const kv::call&)> begin);

    /// The budgets have changed.
    void look_again(time_point now);

    void forget(kv::call_id gone);

    [[nodiscard]] std::optional<time_point> next_deadline(time_point now) const;

    [[nodiscard]] bool has_running() const { return !running_.empty(); }

    void on_ended(kv::call_id which);

    [[nodiscard]] bool empty() const { return queues_.empty(); }

private:
    using queue_key = std::tuple<std::uint32_t, bytes, kv::method>;

    struct queue {
        queue_key key;
        time_point due{};
        std::map<std::uint32_t, kept_call> calls{};             ///< by stream; never empty
        std::optional<replica::prefix_budgets::claim> unpaid{}; ///< of the first one
    };

    using queue_list = std::list<queue>;

    [[nodiscard]] replica::prefix_budgets::claim claim_of(const kv::call& what);
    [[nodiscard]] bool has_room_for(const kv::call& what) const;
    [[nodiscard]] bool may_run_more(const queue_key& of) const;
    void note_running(const queue_key& of, const kv::call& what, double answer_share);
    void drop_claim(queue& of);
    kept_call remove(queue_list::iterator from, std::uint32_t stream);

    call_turns& turns_;
    std::size_t size_max_;
    queue_list queues_; ///< the one that was served last is last
    std::map<queue_key, queue_list::iterator> by_key_;
    std::unordered_map<kv::call_id, queue_list::iterator> by_call_;
    std::unordered_map<std::uint32_t, std::size_t> sizes_; ///< by connection; none is 0
    std::size_t size_ = 0;                                 ///< their sum

    using weight_map = std::map<queue_key, std::size_t>;
    weight_map weights_; ///< of the running calls; none is 0
    std::unordered_map<kv::call_id, std::pair<weight_map::iterator, std::size_t>> running_;
};

} // namespace conclave::etcd
