#include "conclave/recipes/semaphore.hpp"

#include "client/recipes/src/claim.hpp"
#include "client/recipes/src/contest.hpp"
#include "client/recipes/src/neighbors.hpp"
#include "client/recipes/src/nodes.hpp"
#include "client/recipes/src/unique_node.hpp"

#include <conclave/lock_names.hpp>
#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <algorithm>

namespace conclave::recipes {

namespace detail {

struct lease_pool {
    std::shared_ptr<const contest> turns; ///< who may take the next lease
    std::string leases;                   ///< path under which each lease is a node
    std::size_t lease_count{};
    std::string path;
};

namespace {

bool is_lock_contender(std::string_view name) {
    const auto parsed = lock_names::parse(name);
    return parsed && parsed->kind != lock_names::family::unknown;
}

/// One acquisition, from the turn to the lease.
class lessee {
public:
    lessee(
        std::shared_ptr<const lease_pool> from,
        std::shared_ptr<attempt<ownership>> asked,
        patience how
    )
        : pool_(std::move(from)), asked_(std::move(asked)), how_(how) {}

    asio::awaitable<void> run() {
        error_code failed = make_error_code(error::not_owner);
        while (failed == error::not_owner && !asked_->is_over()) {
            failed = co_await take_in_turn();
        }
        const auto made = make_claim();
        if (!failed && !asked_->is_over()) {
            failed = co_await beat_->await_recent();
            made->depend_on(beat_);
        }
        if (!failed) {
            failed = certainty_of(*made);
        }
        if (failed || asked_->is_over()) {
            co_await remove_unique(zk(), lease_);
            asked_->finish(failed, ownership{});
        } else {
            asked_->finish(error_code{}, ownership{made});
        }
    }

private:
    [[nodiscard]] const client::session& zk() const { return pool_->turns->zk; }

    [[nodiscard]] const contest_options& options() const { return pool_->turns->options; }

    /// Fails with `error::not_owner`, and without a lease, if another program has deleted the node
    /// of the turn: the next contender may then have taken the same vacancy.
    asio::awaitable<error_code> take_in_turn() {
        auto [failed, turn] = co_await async_acquire(
            pool_->turns, how_, asio::bind_cancellation_slot(asked_->wake_slot(), as_result)
        );
        if (failed || asked_->is_over()) {
            co_return failed;
        }
        beat_ = heartbeat::of(zk());
        failed = co_await refuse_other_recipes();
        if (!failed && !asked_->is_over()) {
            failed = co_await await_vacancy();
        }
        if (!failed && !asked_->is_over()) {
            failed = co_await take();
        }
        if (!failed && !asked_->is_over()) {
            failed = co_await keep_lease_if_present(turn.node());
        }
        // Whatever becomes of it, the node of the turn goes with the session at the latest.
        co_await turn.async_release(as_result);
        co_return failed;
    }

    /// The owner of a lock and the leases of the other layout would not be counted. kazoo stores
    /// its number of leases as the data of the path.
    asio::awaitable<error_code> refuse_other_recipes() {
        const bool is_kazoo = options().names == layout::kazoo;
        while (true) {
            started reading{zk(), client::operation::get{pool_->path}};
            auto [failed, found] = co_await zk().async_get_children(pool_->path, as_result);
            auto [read_failed, node] = co_await reading.result();
            failed = failed ? failed : read_failed;
            if (is_interrupted(failed)) {
                continue;
            }
            if (failed) {
                co_return failed == errc::no_node ? error_code{} : failed;
            }
            const auto stored = text::to_number<std::size_t>(node.data);
            if ((is_kazoo && stored && *stored != pool_->lease_count) ||
                std::ranges::any_of(found.names, is_lock_contender)) {
                co_return make_error_code(error::other_recipe);
            }
            const layout other = is_kazoo ? layout::curator : layout::kazoo;
            co_return co_await refuse_leases(zk(), pool_->path, found.names, other);
        }
    }

    asio::awaitable<error_code> keep_lease_if_present(std::string turn) {
        auto [failed, found] = co_await zk().async_exists(turn, as_result);
        while (is_interrupted(failed)) {
            std::tie(failed, found) = co_await zk().async_exists(turn, as_result);
        }
        if (failed || found) {
            co_return failed;
        }
        failed = co_await remove_unique(zk(), lease_);
        lease_ = {};
        co_return failed ? failed : error_code{make_error_code(error::not_owner)};
    }

    [[nodiscard]] bool has_vacancy(const std::vector<std::string>& names) const {
        const bool is_kazoo = options().names == layout::kazoo;
        const auto held = std::count_if(names.begin(), names.end(), [&](const std::string& name) {
            return is_kazoo || name.find(lease_marker) != std::string::npos;
        });
        return static_cast<std::size_t>(held) < pool_->lease_count;
    }

    /// Until there is a free lease, there is an error, or the attempt is over. Nobody else takes
    /// one while this has the turn.
    asio::awaitable<error_code> await_vacancy() {
        while (true) {
            auto [failed, seen] =
                co_await zk().async_get_children_and_watch(pool_->leases, as_result);
            if (failed == errc::no_node || is_interrupted(failed)) {
                failed =
                    co_await make_parent(zk(), pool_->leases, options().names, options().access);
                if (failed || asked_->is_over()) {
                    co_return failed;
                }
                continue;
            }
            if (failed || asked_->is_over() || has_vacancy(seen.result.names)) {
                co_return failed;
            }
            if (!how_.waits) {
                co_return make_error_code(error::not_acquired);
            }
            auto [ended, event] = co_await next_event(seen.next, *asked_);
            if (asked_->is_over() || (ended && !is_interrupted(ended))) {
                co_return ended;
            }
        }
    }

    asio::awaitable<error_code> take() {
        const bool is_kazoo = options().names == layout::kazoo;
        client::create_options how{
            is_kazoo ? create_mode::ephemeral : create_mode::ephemeral_sequential};
        if (options().access) {
            how.with_acl(*options().access);
        }
        std::string name = random_uuid();
        if (is_kazoo) {
            std::erase(name, '-');
        } else {
            name = "_c_" + name + "-" + std::string{lease_marker};
        }
        const std::string prefix = path::join(pool_->leases, name);
        auto [failed, made] =
            co_await create_unique(zk(), prefix, options().identifier, how, options().names);
        lease_ = std::move(made);
        co_return failed;
    }

    [[nodiscard]] std::shared_ptr<claim> make_claim() const {
        auto made = std::make_shared<claim>(zk(), lease_.path, lease_.created_at);
        if (lease_.may_have_strays) {
            made->stray_prefix = lease_.prefix;
        }
        return made;
    }

    std::shared_ptr<const lease_pool> pool_;
    std::shared_ptr<attempt<ownership>> asked_;
    patience how_;
    unique_node lease_;
    std::shared_ptr<heartbeat> beat_; ///< from the first turn on
};

asio::awaitable<void> run(std::unique_ptr<lessee> owned) {
    co_await owned->run();
}

} // namespace

void acquire_lease(
    std::shared_ptr<const lease_pool> from, patience how, ownership_handler handler
) {
    const auto home = from->turns->zk.get_executor();
    auto asked = std::make_shared<attempt<ownership>>(home, std::move(handler));
    asked->start(how.limit);
    how.waits = how.waits && !allows_no_wait(how.limit);
    how.limit.reset(); // the attempt itself keeps it
    launch_in_background(
        home, run(std::make_unique<lessee>(std::move(from), std::move(asked), how))
    );
}

} // namespace detail

semaphore::semaphore(
    const client::session& zk,
    const std::string& path,
    std::size_t lease_count,
    const contest_options& options
) {
    const bool is_kazoo = options.names == layout::kazoo;
    const std::string turns = is_kazoo ? path + std::string{detail::kazoo_turns_suffix}
                                       : path::join(path, detail::curator_turns);
    pool_ = std::make_shared<const detail::lease_pool>(detail::lease_pool{
        detail::make_contest(zk, turns, detail::lock_rules(options.names), options),
        is_kazoo ? path : path::join(path, detail::curator_leases),
        lease_count,
        path});
}

} // namespace conclave::recipes
