#include "server/tools/maintenance/checkpoint_examination.hpp"

#include "server/core/applied_state.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/rows/missing_row.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/core/zookeeper/tree/node.hpp"
#include "server/disk/store/idle_checkpoint.hpp"
#include "server/tools/maintenance/child_process.hpp"

#include <fmt/format.h>

#include <stdexcept>

namespace conclave::maintenance {

namespace {

using rows::table;

[[noreturn]] void refuse(std::string sentence) {
    throw std::runtime_error{std::move(sentence)};
}

/// A scan does not compare the keys in the upper pages of a table. The lookups of a server do.
void scan_and_look_up(
    const rows::table_reader& tables,
    table in,
    function_ref<void(bytes_view key, bytes_view value)> visit
) {
    tables.scan(in, {}, [&](bytes_view key, bytes_view value) {
        if (key.empty() || tables.get(in, key) != value) {
            refuse(fmt::format(
                "the index of table {} is damaged: a lookup misses a row", rows::name(in)
            ));
        }
        visit(key, value);
        return true;
    });
}

/// Counts all rows of the table, including those that no path leads to.
std::int64_t count_whole_nodes(store::idle_checkpoint& in) {
    std::int64_t count = 0;
    scan_and_look_up(in.tables(), table::node, [&](bytes_view /*key*/, bytes_view value) {
        if (!tree::decode_node(value)) {
            refuse("a row of table node fails its checksum");
        }
        ++count;
        in.trim();
    });
    return count;
}

std::int64_t count_sessions(const rows::table_reader& tables) {
    std::int64_t count = 0;
    scan_and_look_up(tables, table::session, [&](bytes_view key, bytes_view value) {
        session_id id;
        std::int32_t timeout_ms = 0;
        jute::reader key_reader{key};
        jute::reader value_reader{value};
        key_reader(id);
        value_reader(timeout_ms);
        if (!key_reader.ok() || !value_reader.ok()) {
            refuse("a row of table session cannot be decoded");
        }
        ++count;
    });
    return count;
}

/// Checks that each row of table ephemeral names an existing session and a node that it owns.
void check_ephemerals(const tree::tree& state, const rows::table_reader& tables) {
    for (const auto& [session, paths] : state.ephemerals()) {
        bytes key;
        jute::writer{key}(session);
        if (!tables.get(table::session, key)) {
            refuse(fmt::format(
                "table ephemeral names session 0x{:x}, which does not exist", session.value
            ));
        }
        for (const bytes& path : paths) {
            const auto node = state.find(path);
            if (!node || node->head.owner != session.value) {
                refuse(fmt::format(
                    "table ephemeral names {}, which is not a node of session 0x{:x}",
                    path,
                    session.value
                ));
            }
        }
    }
}

void check_nodes(
    const tree::tree& state,
    std::int64_t row_count,
    const rows::table_reader& tables,
    checkpoint_facts& found
) {
    found.node_count = state.node_count() - 1;
    found.data_size_bytes = state.data_size();
    found.session_count = count_sessions(tables);
    found.ephemeral_count = state.ephemeral_count();
    check_ephemerals(state, tables);
    if (row_count != found.node_count) {
        refuse(fmt::format(
            "table node has {} rows, but the stored node count is {}", row_count, found.node_count
        ));
    }
    if (state.compute_digest() != state.current_digest()) {
        refuse("the digest of its nodes differs from the stored digest");
    }
}

void check_keys(const kv::state& keys, store::idle_checkpoint& in, checkpoint_facts& found) {
    const kv::row_facts facts = keys.check_rows([&] { in.trim(); });
    if (keys.is_active()) {
        found.keys = {
            facts.revision,
            facts.compacted,
            facts.key_count,
            facts.live_size,
            facts.lease_count,
            facts.change_count};
    }
}

void check_rows(store::idle_checkpoint& in, checkpoint_facts& found) {
    const std::int64_t node_row_count = count_whole_nodes(in);
    rows::write_buffer rows{in.tables()};
    if (found.history_row.empty()) {
        rows::require_new(rows, rows::table_owner::zookeeper, table::meta, replica::history_key);
    }
    const core::applied_state state{rows}; // refuses what the start of a server refuses
    if (!in.tables().get(table::meta, "hash_seed")) {
        return; // the state is new
    }
    const rows::digest sum = state.digest();
    found.digest_high = sum.high;
    found.digest_low = sum.low;
    check_nodes(state.nodes(), node_row_count, in.tables(), found);
    check_keys(state.keys(), in, found);
    // The checks above have looked up the rows of the other tables.
    for (const table each :
         {table::meta,
          table::ephemeral,
          table::expiring,
          table::kv_attached,
          table::kv_meta,
          table::kv_access}) {
        scan_and_look_up(in.tables(), each, [&](bytes_view /*key*/, bytes_view /*value*/) {
            in.trim();
        });
    }
}

checkpoint_facts look_at(store::idle_checkpoint& in) {
    checkpoint_facts found;
    found.size_bytes = static_cast<std::int64_t>(in.used_size());
    try {
        if (const auto row = in.tables().get(table::meta, replica::history_key)) {
            found.history_row = bytes{*row};
            if (!replica::decode_history_row(*row)) {
                refuse("row history of table meta, which holds its zxid, is damaged");
            }
        }
        check_rows(in, found);
    } catch (const std::runtime_error& problem) { // rows::corrupt_state is one
        found.damage = problem.what();
    }
    return found;
}

} // namespace

result<checkpoint_facts, std::string>
examine_checkpoint(const std::filesystem::path& directory, const std::filesystem::path& scratch) {
    const auto answer = run_in_child([&] {
        auto opened = store::idle_checkpoint::open(directory, scratch);
        checkpoint_facts found;
        if (opened) {
            found = look_at(**opened);
        } else if (opened.error().code == store::store_errc::newer_format) {
            found.later_version = opened.error().text;
        } else if (opened.error().code == store::store_errc::cut_short) {
            found.obstacle = opened.error().text;
        } else {
            throw std::runtime_error{opened.error().text};
        }
        bytes encoded;
        jute::writer{encoded}(found);
        return encoded;
    });
    if (!answer) {
        return unexpected{answer.error()};
    }
    checkpoint_facts found;
    jute::reader in{*answer};
    in(found);
    if (!in.ok()) {
        return unexpected{std::string{"the process that examined it gave no complete result"}};
    }
    return found;
}

} // namespace conclave::maintenance
