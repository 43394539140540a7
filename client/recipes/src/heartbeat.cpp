#include "client/recipes/src/heartbeat.hpp"

#include "client/recipes/src/nodes.hpp"

#include <algorithm>

namespace conclave::recipes::detail {

namespace {

/// A follower reports the activity of its sessions to the leader every half tick, and a session
/// timeout is at least two ticks. The leader may therefore count the timeout from an earlier
/// request than the confirmed one. In a session that was idle, that request is a ping of up to a
/// third of the timeout before.
heartbeat::clock::duration
reporting_margin(heartbeat::clock::duration timeout, heartbeat::clock::duration active_for) {
    const auto reporting_delay_max = timeout / 4;
    return active_for >= reporting_delay_max ? reporting_delay_max
                                             : reporting_delay_max + timeout / 3;
}

} // namespace

heartbeat::heartbeat(const client::session& zk)
    : zk_(without_limit(zk))
    , active_since_(zk.fail_over_early())
    , states_(zk.watch_state())
    , next_(zk.get_executor())
    , lapse_(zk.get_executor())
    , changed_(std::make_shared<waiters>(zk.get_executor())) {}

std::shared_ptr<heartbeat> heartbeat::of(const client::session& zk, clock::time_point sent_at) {
    const auto current = zk.companion<std::weak_ptr<heartbeat>>();
    auto found = current->lock();
    if (!found) {
        found = std::make_shared<heartbeat>(zk);
        *current = found;
        found->send_after(sent_at);
        found->await_session_end();
    }
    found->confirm(sent_at);
    return found;
}

heartbeat::clock::duration heartbeat::interval() const {
    return clock::duration{zk_.timeout()} / per_timeout;
}

asio::awaitable<error_code> heartbeat::await_recent() {
    const clock::time_point recent = clock::now() - interval();
    while (confirmed_at_ < recent || clock::now() >= confirmed_until_) {
        if (zk_.state() == client::session_state::lost) {
            const error_code reason = zk_.lost_reason();
            co_return reason ? reason : error_code{make_error_code(errc::session_expired)};
        }
        co_await changed_->wait();
        if (refusal_) {
            co_return refusal_;
        }
    }
    co_return error_code{};
}

void heartbeat::confirm(clock::time_point sent_at) {
    if (sent_at <= confirmed_at_) {
        return;
    }
    const clock::duration timeout = zk_.timeout();
    const bool is_always_active = *active_since_ == clock::time_point{};
    const clock::time_point until =
        sent_at + timeout -
        reporting_margin(timeout, is_always_active ? timeout : sent_at - *active_since_);
    if (clock::now() < until) {
        lapse_count_ = lapse_count();
    }
    confirmed_at_ = sent_at;
    confirmed_until_ = until;
    lapse_.expires_at(confirmed_until_);
    lapse_.async_wait([weak = weak_from_this()](error_code cancelled) {
        if (const auto self = weak.lock(); self && !cancelled) {
            self->changed_->tell_all({});
        }
    });
}

void heartbeat::send_after(clock::time_point previous) {
    next_.expires_at(previous + interval());
    next_.async_wait([weak = weak_from_this()](error_code cancelled) {
        if (const auto self = weak.lock(); self && !cancelled) {
            self->send();
        }
    });
}

void heartbeat::send() {
    client::transaction nothing;
    nothing.check("/", client::any_version);
    zk_.async_commit(
        nothing,
        [weak = weak_from_this(), sent_at = clock::now()](error_code failed, const auto&) {
            if (const auto self = weak.lock()) {
                self->on_reply(failed, sent_at);
            }
        }
    );
}

void heartbeat::on_reply(error_code failed, clock::time_point sent_at) {
    if (is_interrupted(failed)) {
        return send();
    }
    refusal_ = {};
    // A quorum also commits the failure of a check, so the root need not be readable.
    if (!failed || failed == errc::no_auth) {
        confirm(sent_at);
    } else if (!is_undecided(failed) && failed != client::condition::not_executed) {
        refusal_ = failed;
    }
    if (zk_.state() != client::session_state::lost) {
        send_after(sent_at);
    }
    changed_->tell_all({});
}

/// Otherwise the timers would keep the program's event loop running.
void heartbeat::await_session_end() {
    states_.async_next([weak = weak_from_this()](error_code ended, client::session_state) {
        const auto self = weak.lock();
        if (!self) {
            return;
        }
        if (self->zk_.state() == client::session_state::lost) {
            self->next_.cancel();
            self->lapse_.cancel();
            self->changed_->tell_all({});
        } else if (!ended) {
            self->await_session_end();
        }
    });
}

} // namespace conclave::recipes::detail
