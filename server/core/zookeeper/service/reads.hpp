/// Requests that are answered from the applied state alone (zookeeper-protocol 4): the reads, and
/// what a connection asks about its own watches.
#pragma once

#include "server/core/access/grants.hpp"
#include "server/core/replica/prefix_budgets.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"
#include "server/core/zookeeper/sessions/watch_table.hpp"
#include "server/core/zookeeper/tree/access_control.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include "conclave/request_info.hpp"

namespace conclave::zookeeper {

class listing_cache;

struct read_context {
    const tree::tree& nodes;
    listing_cache& listings;
    session::watch_table& watches;
    const tree::access_settings& access;
    std::size_t multi_read_size_max; ///< see limit_settings
    replica::prefix_budgets& budgets;
    std::size_t& unpaid_size; ///< of the reader
    time_point now;
    zxid changed_at;      ///< of the last entry that may have changed the nodes
    bool is_held = false; ///< no such entry is applied until this read is over
};

/// One request being answered: what it may look at and where the answer goes.
struct reading {
    const read_context& context;
    const connection& from;
    bytes& out;
    jute::writer to{out};
    std::size_t node_steps = 0; ///< for the checksums and ACLs of its nodes

    [[nodiscard]] std::optional<tree::node_view> find(bytes_view path);

    [[nodiscard]] bool reaches(bytes_view path, access::reach needed);

    [[nodiscard]] bool may(const tree::node_view& node, std::int32_t needed);

    /// A node that the connection may see with any of the `needed` permissions.
    [[nodiscard]] result<tree::node_view> node_at(bytes_view path, std::int32_t needed);

    /// @return false if a budget refuses the watch
    [[nodiscard]] bool try_watch(bytes_view path, session::watch_kind kind) const;
};

/// Reads take "" for the root, but what they watch is "" (zookeeper-protocol 4.2, notes; seen
/// on 3.8.0).
[[nodiscard]] inline bytes_view node_path(bytes_view path) {
    return path.empty() ? bytes_view{"/"} : path;
}

template <class Request>
[[nodiscard]] std::optional<Request> decoded(bytes_view body) {
    jute::reader in{body};
    Request request;
    in(request);
    if (!in.ok()) {
        return std::nullopt;
    }
    return request;
}

/// Executes a request for which `is_read` is true and `begin_long_read` has returned nothing, and
/// appends the response record. On an error, what was appended is meaningless.
[[nodiscard]] errc execute_read(reading& read, opcode type, bytes_view body);

[[nodiscard]] errc get_data(reading& read, const read_request& request);

/// False if the read has the same answer as before the entry at `partial`, of which only a part is
/// applied.
[[nodiscard]] bool
may_see_part(const tree::tree& nodes, opcode type, bytes_view body, zxid partial);

} // namespace conclave::zookeeper
