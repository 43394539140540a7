#include "server/core/state_check.hpp"

#include "server/core/applied_state.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/rows/missing_row.hpp"
#include "server/core/zookeeper/tree/node.hpp"

#include <fmt/format.h>

namespace conclave::core {

namespace {

using rows::table;

[[noreturn]] void refuse_state(const std::string& sentence) {
    throw rows::corrupt_state{sentence};
}

/// Counts all rows of the table, including those that no path leads to.
std::int64_t count_whole_nodes(const rows::write_buffer& tables) {
    std::int64_t count = 0;
    tables.scan(table::node, {}, [&](bytes_view /*key*/, bytes_view value) {
        if (!tree::decode_node(value)) {
            refuse_state("a row of table node fails its checksum");
        }
        ++count;
        return true;
    });
    return count;
}

std::int64_t count_sessions(const rows::write_buffer& tables) {
    std::int64_t count = 0;
    tables.scan(table::session, {}, [&](bytes_view key, bytes_view value) {
        session_id id;
        std::int32_t timeout_ms = 0;
        jute::reader key_reader{key};
        jute::reader value_reader{value};
        key_reader(id);
        value_reader(timeout_ms);
        if (!key_reader.ok() || !value_reader.ok()) {
            refuse_state("a row of table session cannot be decoded");
        }
        ++count;
        return true;
    });
    return count;
}

/// Checks that each row of table ephemeral names an existing session and a node that it owns.
void check_ephemerals(const tree::tree& nodes, const rows::write_buffer& tables) {
    for (const auto& [session, paths] : nodes.ephemerals()) {
        bytes key;
        jute::writer{key}(session);
        if (!tables.get(table::session, key)) {
            refuse_state(fmt::format(
                "table ephemeral names session 0x{:x}, which does not exist", session.value
            ));
        }
        for (const bytes& path : paths) {
            const auto node = nodes.find(path);
            if (!node || node->head.owner != session.value) {
                refuse_state(fmt::format(
                    "table ephemeral names {}, which is not a node of session 0x{:x}",
                    path,
                    session.value
                ));
            }
        }
    }
}

void add(state_facts& to, const state_facts& more) {
    to.node_count += more.node_count;
    to.data_size += more.data_size;
    to.session_count += more.session_count;
    to.ephemeral_count += more.ephemeral_count;
    if (more.keys) {
        kv::row_facts& keys = to.keys ? *to.keys : to.keys.emplace(kv::row_facts{.revision = 1});
        keys.key_count += more.keys->key_count;
        keys.live_size += more.keys->live_size;
        keys.change_count += more.keys->change_count;
        keys.lease_count += more.keys->lease_count;
    }
}

} // namespace

state_facts check_tenant(const tenant_state& state) {
    const tree::tree& nodes = state.znodes.nodes();
    const std::int64_t node_row_count = count_whole_nodes(state.rows);
    state_facts found{
        nodes.node_count() - 1,
        nodes.data_size(),
        count_sessions(state.rows),
        nodes.ephemeral_count(),
        std::nullopt,
        {}};
    check_ephemerals(nodes, state.rows);
    if (node_row_count != found.node_count) {
        refuse_state(fmt::format(
            "table node has {} rows, but the stored node count is {}",
            node_row_count,
            found.node_count
        ));
    }
    if (nodes.compute_digest() != nodes.current_digest()) {
        refuse_state("the digest of its nodes differs from the stored digest");
    }
    if (const kv::row_facts keys = state.keys.check_rows([] {}); state.keys.is_active()) {
        found.keys = keys;
    }
    return found;
}

state_facts check_state(rows::table_reader& tables) {
    rows::write_buffer rows{tables};
    if (const std::optional<bytes_view> row = tables.get(table::meta, replica::history_key); !row) {
        rows::require_new(rows, rows::table_owner::zookeeper, table::meta, replica::history_key);
    } else if (!replica::decode_history_row(*row)) {
        refuse_state("row history of table meta, which holds its zxid, is damaged");
    }
    const applied_state state{rows}; // refuses what the start of a server refuses
    if (!tables.get(table::meta, "hash_seed")) {
        return {}; // the state is new
    }
    std::optional<state_facts> sum;
    state.for_each_tenant([&](const tenant_state& each) {
        sum ? add(*sum, check_tenant(each)) : void(sum = check_tenant(each));
    });
    sum.value().digest = state.digest();
    return *sum;
}

} // namespace conclave::core
