#include "client/coordinator/src/observers.hpp"

#include "client/recipes/src/contenders.hpp"
#include "client/recipes/src/neighbors.hpp"

#include <conclave/path.hpp>

namespace conclave::coordination {

namespace {

void throw_if(const error_code& failed) {
    if (failed) {
        throw boost::system::system_error{failed};
    }
}

/// The result of one look at an election.
struct sighting {
    std::optional<recipes::contender> leader;
    client::watch change;
};

asio::awaitable<sighting> find_leader(client::session zk, std::string election) {
    sighting found;
    while (true) {
        auto [failed, listed] = co_await zk.async_get_children_and_watch(election, as_result);
        if (failed == errc::no_node) {
            auto parent = co_await zk.async_exists_and_watch(election, asio::use_awaitable);
            if (parent.result) {
                continue;
            }
            found.change = std::move(parent.next);
            co_return found;
        }
        throw_if(failed);
        auto [look_failed, candidates] =
            co_await recipes::detail::without_bystanders(zk, election, listed.result.names);
        throw_if(look_failed);
        const auto names = recipes::detail::in_order(candidates);
        if (names.empty()) {
            found.change = std::move(listed.next);
            co_return found;
        }
        auto [read_failed, first] =
            co_await zk.async_get_and_watch(path::join(election, names.front()), as_result);
        if (read_failed != errc::no_node) {
            throw_if(read_failed);
            const client::node_stat& stat = first.result.stat;
            found.leader = {
                names.front(), std::move(first.result.data), stat.czxid, stat.ephemeral_owner};
            found.change = std::move(first.next);
            co_return found;
        }
    }
}

} // namespace

registration::registration(
    std::shared_ptr<session_keeper> keeper,
    std::string base_path,
    recipes::service_instance instance
)
    : task(std::move(keeper), path::join(path::join(base_path, instance.name), instance.id))
    , base_path_(std::move(base_path))
    , instance_(std::move(instance)) {}

asio::awaitable<void> registration::run(client::session zk) {
    const recipes::service_directory directory{zk, base_path_};
    const recipes::ownership held =
        co_await directory.async_register(instance_, asio::use_awaitable);
    keeper().report(event_kind::acquired, path());
    announce_start();
    auto [why] = co_await held.async_lost(as_result);
    if (why == recipes::error::not_owner || why == client::condition::session_lost) {
        keeper().report(event_kind::lost, path(), why);
    } else {
        throw_if(why);
    }
}

asio::awaitable<void> leader_observer::run(client::session zk) {
    sighting found = co_await find_leader(zk, path());
    if (!published_ || *published_ != found.leader) {
        published_.emplace(found.leader);
        co_await publish(found.leader);
    }
    co_await found.change.async_next(asio::use_awaitable);
}

asio::awaitable<void> service_observer::run(client::session zk) {
    recipes::service_view view{recipes::group{zk, path()}.watch()};
    while (true) {
        value_type instances = co_await view.async_next(asio::use_awaitable);
        if (published_ != instances) {
            published_ = instances;
            co_await publish(std::move(instances));
        }
    }
}

tree_observer::tree_observer(
    std::shared_ptr<session_keeper> keeper,
    std::string root,
    std::shared_ptr<listener<value_type>> whom,
    const recipes::tree_cache_limits& limits
)
    : observer(std::move(keeper), std::move(root), std::move(whom))
    , limits_(limits)
    , tree_(this->keeper().session(), path(), limits) {}

asio::awaitable<void> tree_observer::run(client::session zk) {
    if (is_filled_) {
        tree_.continue_with(zk);
    } else {
        tree_ = recipes::tree_cache{zk, path(), limits_};
        co_await tree_.async_start(asio::use_awaitable);
        is_filled_ = true;
        announce_start();
    }
    while (true) {
        auto [failed, changes] = co_await tree_.async_next_changes(as_result);
        if (failed != recipes::error::changes_lost) {
            throw_if(failed);
        }
        co_await publish(std::move(changes));
    }
}

} // namespace conclave::coordination
