#include "server/tools/maintenance/subtree_extraction.hpp"

#include "common/znode_json/znode_json.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/tools/maintenance/temporary_directory.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/identity.hpp>
#include <conclave/path.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace conclave::maintenance {

namespace {

using json = nlohmann::ordered_json;

json acl_json(bytes_view encoded) {
    std::vector<acl_record> entries{{permission::all, "world", "anyone"}};
    if (!encoded.empty()) {
        jute::reader in{encoded};
        in(entries);
    }
    json told = json::array();
    for (const acl_record& each : entries) {
        told.push_back(
            acl_entry_json(each.scheme.value_or(""), each.id.value_or(""), each.permissions)
        );
    }
    return told;
}

/// Writes nodes, parents before their children. Holds the names of one family for each level.
class subtree_walk {
public:
    subtree_walk(const tree::tree& nodes, bytes_view root, subtree_file_writer& to)
        : nodes_(nodes), to_(to), relative_begin_(root == "/" ? 1 : root.size() + 1) {
        enter(bytes{root});
        while (!families_.empty()) {
            family& innermost = families_.back();
            if (innermost.next == innermost.names.size()) {
                families_.pop_back();
                continue;
            }
            bytes child = path::join(innermost.path, innermost.names[innermost.next++]);
            if (child != tree::zookeeper_path) {
                enter(std::move(child));
            }
        }
    }

    [[nodiscard]] const extraction_report& report() const { return report_; }

private:
    struct family {
        bytes path;
        std::vector<bytes> names;
        std::size_t next = 0;
    };

    void enter(bytes path) {
        const auto node = nodes_.find(path);
        if (node->head.kind() == tree::node_kind::ephemeral) {
            ++report_.ephemeral_count;
            return; // it has no children
        }
        const bytes_view relative = bytes_view{path}.substr(std::min(relative_begin_, path.size()));
        const tree::node_head& head = node->head;
        to_.add(relative, head.life(), head.next_sequence(), acl_json(node->acl), node->data);
        ++report_.node_count;
        family entered{std::move(path), {}};
        nodes_.for_each_child(entered.path, [&](bytes_view name) {
            entered.names.emplace_back(name);
            return true;
        });
        families_.push_back(std::move(entered));
    }

    const tree::tree& nodes_;
    subtree_file_writer& to_;
    std::size_t relative_begin_;
    std::vector<family> families_;
    extraction_report report_;
};

result<extraction_report, std::string>
write_subtree(backup_state& from, bytes_view tenant, const bytes& root, std::ostream& to) {
    const core::applied_state& state = from.state();
    const auto chosen = from.find_tenant(tenant, "--tenant");
    if (!chosen) {
        return unexpected{chosen.error()};
    }
    const tree::tree& nodes = (*chosen)->znodes.nodes();
    if (!nodes.find(root)) {
        return unexpected{fmt::format(
            "the backup holds no node {} as of zxid 0x{:x}", root, state.last_applied().at.value
        )};
    }
    subtree_file_writer file{to, root};
    const subtree_walk written{nodes, root, file};
    file.finish();
    to.flush();
    if (!to) {
        return unexpected{std::string{"cannot write the subtree: the disk may be full"}};
    }
    extraction_report report = written.report();
    report.key_count = (*chosen)->keys.key_count();
    report.at = state.last_applied().at;
    report.time_ms = state.history().time_ms;
    report.note = from.note();
    return report;
}

} // namespace

result<extraction_report, std::string> extract_subtree(
    const std::filesystem::path& backup,
    const backup_target& target,
    const bytes& root,
    std::ostream& to,
    bytes_view tenant
) {
    if (!path::is_valid(root)) {
        return unexpected{fmt::format("\"{}\" is no path of a node", root)};
    }
    const auto opened = backup_directory::open(backup, backup_directory::purpose::reading);
    if (!opened) {
        return unexpected{opened.error()};
    }
    if (const auto held = holds(*opened, target); !held) {
        return unexpected{held.error()};
    }
    try {
        const auto scratch = temporary_directory::make();
        if (!scratch) {
            return unexpected{scratch.error()};
        }
        const auto state = backup_state::build(*opened, target, scratch->path() / "state");
        return state ? write_subtree(**state, tenant, root, to)
                     : result<extraction_report, std::string>{unexpected{state.error()}};
    } catch (const rows::corrupt_state& problem) {
        return unexpected{std::string{problem.what()}};
    }
}

std::string to_text(const extraction_report& report) {
    const std::string left_out =
        report.ephemeral_count == 0
            ? ""
            : fmt::format(
                  ", without {} ephemeral nodes, which end with their sessions",
                  report.ephemeral_count
              );
    const std::string left_out_keys =
        report.key_count == 0
            ? ""
            : fmt::format(
                  "the backup also holds {} keys of etcd clients, which belong to no subtree: "
                  "conclave kv undo brings them back from their history, and otherwise a rewind of "
                  "the tenant or a whole restore\n",
                  report.key_count
              );
    return fmt::format(
        "extracted {} nodes as of zxid 0x{:x} ({}){}\n{}{}",
        report.node_count,
        report.at.value,
        iso_time(report.time_ms),
        left_out,
        left_out_keys,
        report.note
    );
}

} // namespace conclave::maintenance
