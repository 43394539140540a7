#include "client/recipes/src/neighbors.hpp"

#include "client/recipes/src/nodes.hpp"

#include <conclave/lock_names.hpp>
#include <conclave/path.hpp>
#include <conclave/recipes/error.hpp>

#include <algorithm>
#include <deque>

namespace conclave::recipes::detail {

namespace {

bool is_doubtful(std::string_view name) {
    const auto parsed = lock_names::parse(name);
    return parsed && parsed->kind == lock_names::family::unknown;
}

bool is_kazoo_lease(std::string_view name) {
    constexpr std::size_t uuid_size = 32;
    return name.size() == uuid_size &&
           name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool is_curator_lease(std::string_view name) {
    return name.find(lease_marker) != std::string_view::npos;
}

} // namespace

asio::awaitable<outcome<std::vector<std::string>>>
without_bystanders(client::session zk, std::string parent, std::vector<std::string> children) {
    using names_outcome = outcome<std::vector<std::string>>;
    constexpr std::size_t reads_in_flight_max = 256;
    std::deque<std::string> doubtful;
    std::vector<std::string> kept;
    for (std::string& each : children) {
        if (is_doubtful(each)) {
            doubtful.push_back(std::move(each));
        } else {
            kept.push_back(std::move(each));
        }
    }
    std::deque<started<client::operation::exists>> reads; // for the front of `doubtful`
    for (; !doubtful.empty(); doubtful.pop_front(), reads.pop_front()) {
        while (reads.size() < std::min(doubtful.size(), reads_in_flight_max)) {
            const client::operation::exists next{path::join(parent, doubtful[reads.size()])};
            reads.emplace_back(zk, next);
        }
        auto [failed, stat] = co_await reads.front().result();
        if (is_interrupted(failed)) {
            doubtful.push_back(doubtful.front());
        } else if (failed) {
            co_return names_outcome{failed, {}};
        } else if (stat && stat->ephemeral_owner != session_id{}) {
            kept.push_back(doubtful.front());
        }
    }
    co_return names_outcome{error_code{}, std::move(kept)};
}

asio::awaitable<error_code> refuse_leases(
    client::session zk, std::string parent, const std::vector<std::string>& children, layout names
) {
    const bool is_kazoo = names == layout::kazoo;
    const bool may_have_leases =
        std::any_of(children.begin(), children.end(), [is_kazoo](const std::string& each) {
            return is_kazoo ? is_kazoo_lease(each) : each == curator_leases;
        });
    if (!may_have_leases) {
        co_return error_code{};
    }
    const std::string proof =
        is_kazoo ? parent + std::string{kazoo_turns_suffix} : path::join(parent, curator_leases);
    auto [failed, found] = co_await list_in_sync(zk, proof);
    if (failed) {
        co_return failed == errc::no_node ? error_code{} : failed;
    }
    const bool has_leases =
        is_kazoo || std::any_of(found.names.begin(), found.names.end(), is_curator_lease);
    co_return has_leases ? error_code{make_error_code(error::other_recipe)} : error_code{};
}

} // namespace conclave::recipes::detail
