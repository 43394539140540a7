#include "client/coordinator/src/candidacy.hpp"

#include "client/recipes/src/contest.hpp"
#include "client/recipes/src/nodes.hpp"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <unistd.h>

namespace conclave::coordination {

namespace {

/// A release that takes longer continues in the background.
constexpr std::chrono::seconds release_wait_max{1};

std::string identifier_or_default(std::string chosen) {
    if (!chosen.empty()) {
        return chosen;
    }
    std::array<char, 256> host{};
    const bool is_known = gethostname(host.data(), host.size() - 1) == 0;
    return fmt::format("{}:{}", is_known ? host.data() : "unknown", getpid());
}

/// It avoids stdio, whose lock the overdue function may be holding.
[[noreturn]] void abort_overdue(const std::string& path) {
    const std::string line = fmt::format(
        "conclave: aborting, because the function for {} still runs after its grace period\n", path
    );
    static_cast<void>(write(STDERR_FILENO, line.data(), line.size()) < 0);
    std::abort();
}

/// Waits for the lock, and then until the work has its whole grace period. Returns
/// null if the lock was lost in between.
asio::awaitable<std::shared_ptr<supervision>> acquire(
    std::shared_ptr<const recipes::detail::contest> where,
    bool waits,
    std::optional<std::chrono::milliseconds> grace
) {
    const recipes::detail::patience how{waits, {}};
    recipes::ownership held =
        co_await recipes::detail::async_acquire(where, how, asio::use_awaitable);
    auto owner = supervision::start(where->zk, std::move(held), grace);
    while (!owner->is_safe() && !owner->loss()) {
        co_await owner->changed();
    }
    co_return owner->loss() ? nullptr : owner;
}

} // namespace

// -- term -----------------------------------------------------------------------------------------

term::term(
    std::shared_ptr<session_keeper> keeper, std::string path, const ownership_options& options
)
    : task(std::move(keeper), std::move(path))
    , contest_{options.names, identifier_or_default(options.identifier), {}}
    , grace_(options.grace)
    , aborts_if_overdue_(options.aborts_if_overdue)
    , timer_(this->keeper().get_executor()) {}

void term::start_within(std::optional<std::chrono::milliseconds> limit, start_handler on_start) {
    waits_ = !recipes::detail::allows_no_wait(limit);
    if (limit) {
        // Without a server, even an attempt that does not wait for the lock must end.
        const auto time = waits_ ? *limit : keeper().session().timeout();
        timer_.expires_after(client::detail::bounded(time));
        timer_.async_wait([this, weak = weak_from_this()](error_code) {
            if (const auto self = weak.lock(); self && fencing_token_ == 0) {
                interrupt();
            }
        });
    }
    start(std::move(on_start));
}

void term::interrupt() {
    if (fencing_token_ == 0) {
        task::interrupt();
    } else {
        request_stop();
    }
}

void term::request_stop() {
    if (!std::exchange(is_stop_requested_, true)) {
        stopped_.set_value();
    }
}

asio::awaitable<void> term::run(client::session zk) {
    const auto rules = recipes::detail::lock_rules(contest_.names);
    const auto where = recipes::detail::make_contest(zk, path(), rules, contest_);
    const auto owner = co_await acquire(where, waits_, grace_);
    if (!owner || is_interrupted()) {
        co_return;
    }
    owner_ = owner;
    fencing_token_ = owner->held().fencing_token().value;
    keeper().add_owner(owner);
    keeper().report(event_kind::acquired, path(), {}, fencing_token_);
    announce_start();
    co_await supervise(owner);
    co_await release(owner);
    task::interrupt();
}

asio::awaitable<void> term::supervise(std::shared_ptr<supervision> owner) {
    bool is_overdue = false;
    while (!on_released_) {
        if (!owner->is_safe() && !is_stop_requested_) {
            request_stop();
            const error_code silent = make_error_code(client::error::server_silent);
            keeper().report(
                event_kind::stop_requested,
                path(),
                owner->loss() ? owner->loss() : silent,
                fencing_token_
            );
        }
        if (supervision::clock::now() >= owner->deadline() && !std::exchange(is_overdue, true)) {
            if (aborts_if_overdue_) {
                abort_overdue(path());
            }
            keeper().report(event_kind::stop_overdue, path(), owner->loss(), fencing_token_);
        }
        co_await owner->changed();
    }
}

asio::awaitable<void> term::release(std::shared_ptr<supervision> owner) {
    const error_code loss = owner->loss();
    keeper().report(loss ? event_kind::lost : event_kind::released, path(), loss, fencing_token_);
    const auto signal = std::make_shared<asio::cancellation_signal>();
    timer_.expires_after(release_wait_max);
    timer_.async_wait([weak = std::weak_ptr{signal}](error_code) {
        if (const auto waiting = weak.lock()) {
            waiting->emit(asio::cancellation_type::terminal);
        }
    });
    auto [failed] =
        co_await owner->held().async_release(asio::bind_cancellation_slot(signal->slot(), as_result)
        );
    if (failed && failed != asio::error::operation_aborted &&
        failed != client::condition::session_lost) {
        keeper().report(event_kind::failed, path(), failed, fencing_token_);
    }
}

void term::finish(std::function<void(lock_outcome)> done) {
    const auto owner = owner_.lock();
    // The process may have been paused, so that the supervision has not noticed the loss yet.
    const bool is_complete = !is_stop_requested_ && owner->is_safe();
    on_released_ = [done = std::move(done), is_complete] {
        done(is_complete ? lock_outcome::completed : lock_outcome::interrupted);
    };
    request_stop();
    owner->wake();
}

void term::on_end() {
    timer_.cancel();
    if (on_released_) {
        on_released_();
    }
}

// -- latch ----------------------------------------------------------------------------------------

latch_candidate::latch_candidate(
    std::shared_ptr<session_keeper> keeper, std::string path, std::string identifier
)
    : task(std::move(keeper), std::move(path))
    , contest_{recipes::layout::curator, identifier_or_default(std::move(identifier)), {}} {}

std::optional<std::int64_t> latch_candidate::leadership() const {
    const auto owner = owner_.lock();
    if (!owner || !owner->is_safe() || is_interrupted()) {
        return std::nullopt;
    }
    return owner->held().fencing_token().value;
}

void latch_candidate::await_leadership(
    std::chrono::milliseconds limit, std::function<void(std::optional<std::int64_t>)> done
) {
    const auto timer = std::make_shared<asio::steady_timer>(
        keeper().get_executor(), client::detail::bounded(limit)
    );
    waiting_.insert(timer);
    timer->async_wait([this, alive = shared_from_this(), timer, done = std::move(done)](error_code
                      ) {
        waiting_.erase(timer);
        done(leadership());
    });
    wake_waiting();
}

void latch_candidate::wake_waiting() {
    if (has_ended_ || leadership()) {
        for (const alarm& each : waiting_) {
            each->cancel();
        }
    }
}

asio::awaitable<void> latch_candidate::run(client::session zk) {
    const auto where =
        recipes::detail::make_contest(zk, path(), recipes::detail::latch_rules(), contest_);
    const std::optional<std::chrono::milliseconds> usual_grace;
    std::shared_ptr<supervision> owner;
    try {
        // The first attempt does not wait, so that the caller of `start_latch` gets an error such
        // as NoAuth.
        owner = co_await acquire(where, has_started(), usual_grace);
    } catch (const boost::system::system_error& failed) {
        if (failed.code() != recipes::error::not_acquired) {
            throw;
        }
    }
    announce_start();
    if (!owner) {
        co_return;
    }
    owner_ = owner;
    fencing_token_ = owner->held().fencing_token().value;
    keeper().add_owner(owner);
    keeper().report(event_kind::acquired, path(), {}, fencing_token_);
    while (!owner->loss()) {
        wake_waiting();
        co_await owner->changed();
    }
    keeper().report(event_kind::lost, path(), owner->loss(), std::exchange(fencing_token_, 0));
}

void latch_candidate::on_end() {
    if (fencing_token_ != 0) {
        keeper().report(event_kind::released, path(), {}, fencing_token_);
    }
    has_ended_ = true;
    wake_waiting();
}

} // namespace conclave::coordination
