/// Ownership of a lock, a leadership, a lease or a membership.
#pragma once

#include <conclave/client/session.hpp>
#include <conclave/recipes/error.hpp>

#include <memory>
#include <optional>
#include <string>

namespace conclave::recipes {

namespace detail {

struct claim;
class supervision;

using plain_handler = boost::asio::any_completion_handler<void(boost::system::error_code)>;
using commit_handler = boost::asio::any_completion_handler<
    void(boost::system::error_code, std::vector<client::transaction_result>)>;

void release(std::shared_ptr<claim> held, plain_handler handler);
void await_loss(std::shared_ptr<claim> held, plain_handler handler);
void commit_guarded(
    std::shared_ptr<claim> held, const client::transaction& steps, commit_handler handler
);

} // namespace detail

/// The result of a successful acquisition: a lock, a leadership, a lease or a membership. It
/// corresponds to one ephemeral node of the session. The destructor releases it in the background,
/// if the session is still alive. `async_release` also reports when another program can become the
/// owner.
///
/// **Guarantee**: while `is_held()` returns true, no other program that uses the same recipe is the
/// owner. `is_held()` uses the clock of this process and returns false no later than a server can
/// expire the session, with or without a connection. Even a process that was suspended for an hour
/// gets false from its first call. While a program owns a lock, a leadership or a lease, its
/// session commits an empty transaction twelve times per session timeout. So a server that is cut
/// off from the quorum cannot prolong the ownership.
///
/// **Limit**: time passes between a call of `is_held()` and the next action, and the process may be
/// suspended in between. Actions that two programs must never do at the same time need one of
/// these:
/// - the fencing token: `fencing_token()` is higher for every later owner. Send it with each
///   request to another system, and let that system reject tokens that are lower than the highest
///   that it has seen;
/// - a guarded write: `async_commit` writes to the ensemble only if this program is still the
///   owner, in one transaction.
///
/// **Threads**: the rules of `client::session` apply: use it from one thread at a time, on the
/// executor of the session.
class ownership {
public:
    /// Creates an object that owns nothing.
    ownership() = default;

    /// For use by the recipes.
    explicit ownership(std::shared_ptr<detail::claim> held);

    ownership(ownership&& other) noexcept = default;
    ownership& operator=(ownership&& other) noexcept;
    ~ownership();

    /// Returns whether this program is the owner. It returns false after a release, after the
    /// session was lost or could have expired, and for the other reasons of `async_lost`. The
    /// watches for other programs are set by the first call, or one second after the acquisition.
    /// It returns true while the session is suspended: the node still exists, and no other program
    /// can become the owner before the deadline of the session.
    [[nodiscard]] bool is_held() const;

    /// Returns the time until which the ownership is guaranteed if no server answers any more, or
    /// nothing if this program is not the owner.
    [[nodiscard]] std::optional<client::session_clock::time_point> held_until() const;

    /// Returns the zxid of the transaction that created the node, which is higher than that of
    /// every earlier owner, or 0 if this object owns nothing.
    [[nodiscard]] zxid fencing_token() const;

    /// Returns the path of the node, or an empty text if this object owns nothing.
    [[nodiscard]] std::string node() const;

    /// Executes `steps` only if this program is the owner at that moment: `void(error_code,
    /// std::vector<transaction_result>)`, with the results of `steps`.
    ///
    /// `error::not_owner` means that this program was not the owner and nothing was written. The
    /// other errors are those of `session::async_commit`; with `condition::outcome_unknown`, the
    /// writes may or may not have been executed.
    template <class Token = client::default_token>
    auto async_commit(const client::transaction& steps, Token&& token = Token{}) const {
        return boost::asio::async_initiate<
            Token,
            void(boost::system::error_code, std::vector<client::transaction_result>)>(
            [](auto handler, std::shared_ptr<detail::claim> held, const client::transaction& what) {
                detail::commit_guarded(std::move(held), what, std::move(handler));
            },
            token,
            claim_,
            client::transaction{steps}
        );
    }

    /// Releases the ownership: `void(error_code)`. `is_held()` returns false from this call on. On
    /// success, the node has been deleted. The release continues after a reconnect, and also if the
    /// call is cancelled, which only ends the waiting. It fails only if the session ends first, or
    /// if the node must not be deleted; the node then disappears with the session.
    template <class Token = client::default_token>
    auto async_release(Token&& token = Token{}) {
        return boost::asio::async_initiate<Token, void(boost::system::error_code)>(
            [](auto handler, std::shared_ptr<detail::claim> held) {
                detail::release(std::move(held), std::move(handler));
            },
            token,
            claim_
        );
    }

    /// Waits until the ownership is lost: `void(error_code)`. Several calls may be pending. The
    /// error tells why:
    /// - `error::not_owner`: another program has deleted the node;
    /// - `error::other_recipe`: a program whose recipe ignores this owner has joined the queue;
    /// - errors that match `condition::session_lost`: the session has ended or could have expired;
    /// - `asio::error::operation_aborted`: it was released, or the call was cancelled.
    template <class Token = client::default_token>
    auto async_lost(Token&& token = Token{}) const {
        return boost::asio::async_initiate<Token, void(boost::system::error_code)>(
            [](auto handler, std::shared_ptr<detail::claim> held) {
                detail::await_loss(std::move(held), std::move(handler));
            },
            token,
            claim_
        );
    }

private:
    friend class detail::supervision;

    std::shared_ptr<detail::claim> claim_;
};

} // namespace conclave::recipes
