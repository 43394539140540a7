/// A semaphore: a limited number of programs can hold it at the same time.
#pragma once

#include <conclave/recipes/lock.hpp>

namespace conclave::recipes {

namespace detail {

struct lease_pool;

void acquire_lease(std::shared_ptr<const lease_pool> from, patience how, ownership_handler handler);

} // namespace detail

/// Grants at most `lease_count` leases at the same time. Programs wait in a queue, and the first
/// one gets the next lease that is released.
///
/// All programs must use the same count: a program with a higher count may acquire a lease when the
/// others regard the semaphore as full. A lease is an `ownership`, which describes guarded writes
/// and the deadline. Its fencing token is unique, but because several programs own a lease at the
/// same time, another system cannot reject the lower token.
///
/// Acquiring takes five round trips (queue, layout, count, lease, leaving the queue), and releasing
/// takes one. The errors and thread rules are those of `lock`. Compatible with Curator's
/// InterProcessSemaphoreV2 or kazoo's Semaphore on the same path (`contest_options::names`).
class semaphore {
public:
    semaphore(
        const client::session& zk,
        const std::string& path,
        std::size_t lease_count,
        const contest_options& options = {}
    );

    /// Waits until this program has a lease: `void(error_code, ownership)`.
    template <class Token = client::default_token>
    auto async_acquire(Token&& token = Token{}) const {
        return acquire({}, token);
    }

    /// Waits like `async_acquire`, but fails with `error::not_acquired` after `limit`.
    template <class Token = client::default_token>
    auto async_acquire_within(std::chrono::milliseconds limit, Token&& token = Token{}) const {
        return acquire({true, limit}, token);
    }

    /// Acquires a lease only if it is possible at once. Fails with `error::not_acquired` if no
    /// lease is free, or if another program is acquiring one at this moment.
    template <class Token = client::default_token>
    auto async_try_acquire(Token&& token = Token{}) const {
        return acquire({false, {}}, token);
    }

private:
    template <class Token>
    auto acquire(detail::patience how, Token& token) const {
        return boost::asio::async_initiate<Token, void(boost::system::error_code, ownership)>(
            [](auto handler, std::shared_ptr<const detail::lease_pool> from, detail::patience asked
            ) { detail::acquire_lease(std::move(from), asked, std::move(handler)); },
            token,
            pool_,
            how
        );
    }

    std::shared_ptr<const detail::lease_pool> pool_;
};

} // namespace conclave::recipes
