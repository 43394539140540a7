/// A lock that at most one program holds at a time.
#pragma once

#include <conclave/recipes/contender.hpp>
#include <conclave/recipes/layout.hpp>
#include <conclave/recipes/ownership.hpp>

#include <vector>

namespace conclave::recipes {

namespace detail {

struct contest;

/// The time that an acquisition may take. Without a limit, it waits until the session ends.
struct patience {
    bool waits = true; ///< false: fail unless this program is the first
    std::optional<std::chrono::milliseconds> limit;
};

using ownership_handler =
    boost::asio::any_completion_handler<void(boost::system::error_code, ownership)>;
using contenders_handler =
    boost::asio::any_completion_handler<void(boost::system::error_code, std::vector<contender>)>;

void acquire(std::shared_ptr<const contest> where, patience how, ownership_handler handler);
void list_contenders(std::shared_ptr<const contest> where, contenders_handler handler);

template <class Token>
auto async_acquire(const std::shared_ptr<const contest>& where, patience how, Token&& token) {
    return boost::asio::async_initiate<Token, void(boost::system::error_code, ownership)>(
        [](auto handler, std::shared_ptr<const contest> at, patience asked) {
            acquire(std::move(at), asked, std::move(handler));
        },
        token,
        where,
        how
    );
}

template <class Token>
auto async_list_contenders(const std::shared_ptr<const contest>& where, Token&& token) {
    using boost::system::error_code;
    return boost::asio::async_initiate<Token, void(error_code, std::vector<contender>)>(
        [](auto handler, std::shared_ptr<const contest> at) {
            list_contenders(std::move(at), std::move(handler));
        },
        token,
        where
    );
}

} // namespace detail

/// Options for the nodes that a recipe creates.
struct contest_options {
    layout names = layout::curator;
    std::string identifier; ///< a text for people who look at the nodes; stored in the node
    /// The access control list of the node; the default is `settings::default_acl`. If the recipe
    /// has to create the path of the lock, only identities that may read the node can add and
    /// delete nodes there.
    std::optional<client::acl> access;
};

/// A mutual exclusion lock. Programs acquire it in the order in which they asked for it.
///
///     lock door{zk, "/locks/door"};
///     ownership held = co_await door.async_acquire();
///     co_await held.async_commit(writes);    // only while it is held
///     co_await held.async_release();
///
/// **Cost**: acquiring a free lock takes one round trip, and so does releasing it. Each waiting
/// program watches only the one before it, so a release notifies one program, which becomes the
/// owner after one more round trip.
///
/// **Connection loss**: an acquisition continues after a reconnect. Each node has a unique name. So
/// if the reply to its creation was lost, the client finds the node again or deletes it, and no
/// unused node remains while the session is alive.
///
/// **Errors** of acquisitions:
/// - `error::not_acquired`;
/// - `error::other_recipe`: a semaphore uses the path;
/// - `asio::error::operation_aborted`: the call was cancelled. It gives up its place in the queue
///   in the background;
/// - errors that match `condition::session_lost`;
/// - errors of the server for this path: `no_auth`, `bad_arguments`, `not_read_only`.
///
/// The lock is **not reentrant**: a second acquisition waits for the first one, even in the same
/// session. Different objects with the same path are the same lock. If the path does not exist, it
/// is created as container nodes, which the server deletes when they are empty. With
/// `layout::kazoo`, the nodes are persistent.
///
/// Compatible with Curator's InterProcessMutex or kazoo's Lock on the same path
/// (`contest_options::names`). **Threads**: the rules of `client::session` apply.
class lock {
public:
    lock(const client::session& zk, std::string path, const contest_options& options = {});

    /// Waits until this program holds the lock: `void(error_code, ownership)`.
    template <class Token = client::default_token>
    auto async_acquire(Token&& token = Token{}) const {
        return detail::async_acquire(contest_, {}, std::forward<Token>(token));
    }

    /// Waits like `async_acquire`, but fails with `error::not_acquired` after `limit`. With 0, it
    /// does the same as `async_try_acquire`.
    template <class Token = client::default_token>
    auto async_acquire_within(std::chrono::milliseconds limit, Token&& token = Token{}) const {
        return detail::async_acquire(contest_, {true, limit}, std::forward<Token>(token));
    }

    /// Acquires the lock only if it is free, and fails with `error::not_acquired` otherwise.
    template <class Token = client::default_token>
    auto async_try_acquire(Token&& token = Token{}) const {
        return detail::async_acquire(contest_, {false, {}}, std::forward<Token>(token));
    }

    /// Returns the owner and the waiting programs, in their order: `void(error_code,
    /// std::vector<contender>)`.
    template <class Token = client::default_token>
    auto async_contenders(Token&& token = Token{}) const {
        return detail::async_list_contenders(contest_, std::forward<Token>(token));
    }

private:
    std::shared_ptr<const detail::contest> contest_;
};

} // namespace conclave::recipes
