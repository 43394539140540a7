#include "conclave/recipes/ownership.hpp"

#include "client/recipes/src/attempt.hpp"
#include "client/recipes/src/claim.hpp"
#include "client/recipes/src/contenders.hpp"
#include "client/recipes/src/nodes.hpp"

#include <conclave/path.hpp>

#include <boost/asio/error.hpp>
#include <boost/asio/system_executor.hpp>

#include <algorithm>

namespace conclave::recipes {

namespace detail {

namespace {

using commit_outcome = outcome<std::vector<client::transaction_result>>;

const error_code not_owner{make_error_code(error::not_owner)};

asio::any_io_executor executor_of(const std::shared_ptr<claim>& held) {
    return held ? held->zk.get_executor() : asio::any_io_executor{asio::system_executor{}};
}

client::transaction guarded(const claim& held, const client::transaction& steps) {
    client::transaction all;
    all.check(held.node, client::any_version);
    for (const auto& each : steps.steps()) {
        all.add(each);
    }
    return all;
}

bool removes(const client::transaction& what, const std::string& node) {
    using removal = client::transaction::remove_step;
    return std::any_of(what.steps().begin(), what.steps().end(), [&](const auto& each) {
        const auto* const step = std::get_if<removal>(&each);
        return step != nullptr && step->path == node;
    });
}

asio::awaitable<commit_outcome> commit(std::shared_ptr<claim> held, client::transaction steps) {
    const client::transaction all = guarded(*held, steps);
    auto [failed, results] = co_await held->zk.async_commit(all, as_result);
    if (failed && !results.empty() && results.front().error == errc::no_node) {
        held->is_lost = true;
        co_return commit_outcome{not_owner, {}};
    }
    if (!failed && removes(steps, held->node)) {
        held->is_lost = true; // by its owner's will, and there is nothing to give back
    }
    if (!results.empty()) {
        results.erase(results.begin()); // that of the check
    }
    co_return commit_outcome{failed, std::move(results)};
}

asio::awaitable<outcome<>> await_end(std::shared_ptr<claim> held) {
    carrying_through look{held->zk};
    while (!held->is_released) {
        auto [failed, seen] = co_await held->zk.async_exists_and_watch(held->node, as_result);
        if (failed) {
            const bool is_repeated = co_await look.asks_again(failed);
            if (is_repeated) {
                continue;
            }
            co_return outcome<>{failed};
        }
        if (!seen.result || seen.result->czxid != held->token) {
            held->is_lost = true;
            break;
        }
        auto [ended, event] = co_await seen.next.async_next(as_result);
        if (ended && !is_interrupted(ended)) {
            co_return outcome<>{ended};
        }
    }
    const error_code released = asio::error::operation_aborted;
    co_return outcome<>{held->is_released ? released : not_owner};
}

/// Most locks are released within this time, and so never pay for a watch.
constexpr std::chrono::seconds watch_delay{1};

void look_for_deletion(const std::weak_ptr<claim>& weak);

void on_own_node(
    const std::weak_ptr<claim>& weak, client::watched<std::optional<client::node_stat>> seen
) {
    const auto held = weak.lock();
    if (!held || held->is_released) {
        return;
    }
    if (!seen.result || seen.result->czxid != held->token) {
        held->is_lost = true;
        return;
    }
    held->deletion = std::move(seen.next);
    held->deletion.async_next([weak](error_code ended, const client::watch_event& event) {
        if (const auto same = weak.lock();
            same && !ended && event.what == client::watch_event::kind::deleted) {
            same->is_lost = true;
        } else if (!ended || is_interrupted(ended)) {
            look_for_deletion(weak);
        }
    });
}

void look_for_deletion(const std::weak_ptr<claim>& weak) {
    const auto held = weak.lock();
    if (!held || held->is_released || held->is_lost) {
        return;
    }
    held->zk.async_exists_and_watch(held->node, [weak](error_code failed, auto seen) {
        if (!failed) {
            on_own_node(weak, std::move(seen));
        } else if (is_interrupted(failed)) {
            look_for_deletion(weak);
        }
    });
}

asio::awaitable<void> give_back_for(std::shared_ptr<claim> held, std::shared_ptr<attempt<>> asked) {
    const error_code failed = co_await give_back(std::move(held));
    asked->finish(failed);
}

asio::awaitable<void> give_back_quietly(std::shared_ptr<claim> held) {
    // Whatever goes wrong, the node goes with its session at the latest.
    co_await give_back(std::move(held));
}

bool has_lapsed(const claim& which) {
    return which.beat && which.beat->lapse_count() != which.lapse_count;
}

void stop_timers(claim& which) {
    which.watch_delay.reset();
    which.listing_pause.reset();
    which.beat.reset();
}

void forfeit(const std::shared_ptr<claim>& held, error_code why) {
    held->forfeit = why;
    stop_timers(*held);
    for (const auto& each : std::exchange(held->awaiting_loss, {})) {
        if (const auto asked = each.lock()) {
            asked->finish(why);
        }
    }
    if (!held->is_supervised) { // The program may acquire the lock again without a release.
        launch_in_background(held->zk.get_executor(), give_back_quietly(held));
    }
}

void look_for_lapse(const std::weak_ptr<claim>& weak) {
    const auto held = weak.lock();
    if (!held || !held->beat) {
        return;
    }
    if (held->is_lost) {
        return stop_timers(*held);
    }
    if (has_lapsed(*held)) {
        return forfeit(held, make_error_code(errc::session_expired));
    }
    held->beat->on_change([weak](error_code) { look_for_lapse(weak); });
}

void look_for_rivals(const std::weak_ptr<claim>& weak);

void look_for_rivals_after_pause(const std::weak_ptr<claim>& weak) {
    if (const auto held = weak.lock(); held && held->listing_pause) {
        held->listing_pause->async_wait([weak](error_code) { look_for_rivals(weak); });
    }
}

void on_queue(
    const std::shared_ptr<claim>& held,
    error_code failed,
    client::watched<client::node_children> seen
) {
    // The pause bounds the traffic of an owner whose queue is long and busy.
    constexpr std::chrono::milliseconds pause_per_contender{10};
    const auto count = static_cast<std::int64_t>(seen.result.names.size());
    held->listing_pause.emplace(held->zk.get_executor(), pause_per_contender * (count + 1));
    const std::weak_ptr weak{held};
    if (failed) {
        if (is_interrupted(failed) || failed == client::condition::not_executed) {
            look_for_rivals_after_pause(weak);
        }
        return;
    }
    const auto found = find_standing(seen.result.names, path::name_of(held->node));
    if (found && found->rival) {
        held->rival = *found->rival;
        return forfeit(held, make_error_code(error::other_recipe));
    }
    held->arrivals = std::move(seen.next);
    held->arrivals.async_next([weak](error_code ended, const client::watch_event&) {
        if (!ended || is_interrupted(ended)) {
            look_for_rivals_after_pause(weak);
        }
    });
}

/// Nothing makes another library wait for a name that it does not know. So the owner yields.
void look_for_rivals(const std::weak_ptr<claim>& weak) {
    const auto held = weak.lock();
    if (!held || !held->is_in_queue || !is_held(*held)) {
        return;
    }
    const std::string queue{path::parent_of(held->node)};
    held->zk.async_get_children_and_watch(queue, [weak](error_code failed, auto seen) {
        if (const auto same = weak.lock(); same && is_held(*same)) {
            on_queue(same, failed, std::move(seen));
        }
    });
}

void watch_threats(const std::weak_ptr<claim>& weak) {
    if (const auto held = weak.lock(); held && !std::exchange(held->are_threats_watched, true)) {
        look_for_lapse(weak);
        look_for_rivals(weak);
    }
}

void watch_own_node(const std::weak_ptr<claim>& weak) {
    if (const auto held = weak.lock(); held && !std::exchange(held->is_watched, true)) {
        look_for_deletion(weak);
        watch_threats(weak);
    }
}

} // namespace

bool is_held(const claim& which) {
    if (which.is_released || which.is_lost || which.forfeit || has_lapsed(which) ||
        which.zk.key().id != which.owner) {
        return false;
    }
    const client::session_state state = which.zk.state();
    return state == client::session_state::connected || state == client::session_state::suspended;
}

error_code certainty_of(const claim& which) {
    if (is_held(which)) {
        return {};
    }
    const error_code reason = which.zk.lost_reason();
    return reason ? reason : error_code{make_error_code(errc::session_expired)};
}

asio::awaitable<error_code> give_back(std::shared_ptr<claim> held) {
    if (!held->stray_prefix.empty()) {
        const std::string parent{path::parent_of(held->stray_prefix)};
        const std::string prefix{path::name_of(held->stray_prefix)};
        co_return co_await remove_beginning_with(held->zk, parent, prefix);
    }
    if (held->is_lost) {
        co_return error_code{}; // what has the name now is another's
    }
    if (held->is_name_unique) {
        co_return co_await remove_node(held->zk, held->node);
    }
    co_return co_await remove_created(held->zk, held->node, held->token);
}

void release(std::shared_ptr<claim> held, plain_handler handler) {
    const auto home = executor_of(held);
    if (!held || held->is_released) {
        return complete(home, std::move(handler), error_code{});
    }
    held->is_released = true;
    stop_timers(*held);
    // Who waits may be given up, the removal may not: the node would stay, held by nobody.
    auto asked = std::make_shared<attempt<>>(home, std::move(handler));
    asked->start(std::nullopt);
    launch_in_background(home, give_back_for(std::move(held), std::move(asked)));
}

void await_loss(std::shared_ptr<claim> held, plain_handler handler) {
    const auto home = executor_of(held);
    if (!held) {
        return complete(home, std::move(handler), not_owner);
    }
    watch_threats(held);
    if (held->forfeit && !held->is_released) {
        return complete(home, std::move(handler), held->forfeit);
    }
    const auto asked = std::make_shared<attempt<>>(home, std::move(handler));
    asked->start(std::nullopt);
    std::erase_if(held->awaiting_loss, [](const auto& each) { return each.expired(); });
    held->awaiting_loss.push_back(asked);
    const auto finish = [asked](error_code why) {
        asked->finish(why);
    };
    plain_handler on_end{asio::bind_cancellation_slot(asked->wake_slot(), finish)};
    launch(home, await_end(std::move(held)), std::move(on_end));
}

void commit_guarded(
    std::shared_ptr<claim> held, const client::transaction& steps, commit_handler handler
) {
    const auto home = executor_of(held);
    if (!held || !is_held(*held)) {
        std::vector<client::transaction_result> none;
        return complete(home, std::move(handler), not_owner, std::move(none));
    }
    launch(home, commit(std::move(held), steps), std::move(handler));
}

} // namespace detail

ownership::ownership(std::shared_ptr<detail::claim> held) : claim_(std::move(held)) {
    claim_->watch_delay.emplace(claim_->zk.get_executor(), detail::watch_delay);
    claim_->watch_delay->async_wait([weak = std::weak_ptr{claim_}](boost::system::error_code) {
        detail::watch_own_node(weak);
    });
}

ownership& ownership::operator=(ownership&& other) noexcept {
    if (this != &other) {
        const ownership previous{std::move(*this)};
        claim_ = std::move(other.claim_);
    }
    return *this;
}

ownership::~ownership() {
    if (claim_ && !claim_->is_released) {
        claim_->is_released = true;
        detail::stop_timers(*claim_);
        const auto home = claim_->zk.get_executor();
        detail::launch_in_background(home, detail::give_back_quietly(std::move(claim_)));
    }
}

bool ownership::is_held() const {
    detail::watch_own_node(claim_);
    return claim_ && detail::is_held(*claim_);
}

std::optional<client::session_clock::time_point> ownership::held_until() const {
    const auto limit = is_held() ? claim_->zk.valid_until() : std::nullopt;
    return limit && claim_->beat ? std::min(*limit, claim_->beat->confirmed_until()) : limit;
}

zxid ownership::fencing_token() const {
    return claim_ ? claim_->token : zxid{};
}

std::string ownership::node() const {
    return claim_ ? claim_->node : std::string{};
}

} // namespace conclave::recipes
