#include "server/tools/from_zookeeper/import/import.hpp"

#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/core/zookeeper/tree/tree_filling.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <conclave/identity.hpp>
#include <conclave/path.hpp>
#include <conclave/protocol.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

namespace conclave::maintenance {

namespace {

using outcome = result<void, std::string>;

outcome
write_nodes(const zookeeper_state& from, checkpoint_builder& to, tree::tree_filling& nodes) {
    std::unordered_map<bytes_view, std::int32_t> child_counts;
    for (const auto& [path, node] : from.nodes()) {
        if (path == tree::root_path) {
            continue;
        }
        const bytes_view parent = path::parent_of(path);
        if (!from.nodes().contains(bytes{parent})) {
            return unexpected{fmt::format("the parent of {} is missing", path)};
        }
        ++child_counts[parent];
    }
    progress::current().begin(
        "writing nodes", static_cast<std::int64_t>(from.nodes().size()), progress::unit::nodes
    );
    for (const auto& [path, node] : from.nodes()) {
        nodes.put(
            path,
            head_of(node, child_counts[path]),
            *node.acl,
            node.data ? std::optional<bytes_view>{*node.data} : std::nullopt
        );
        progress::current().advance(1);
        if (auto saved = to.save_if_large(); !saved) {
            return saved;
        }
    }
    return {};
}

/// Keeps the passwords that ZooKeeper gave to the clients, so that they can resume their sessions.
void write_sessions(const zookeeper_state& from, checkpoint_builder& to) {
    for (const auto& [id, timeout_ms] : from.sessions()) {
        to.put_session(session_id{id}, zookeeper::zookeeper_session_row(id, timeout_ms));
    }
}

/// The secret behind the passwords of sessions to come. Servers that import the same files must
/// come to the same one, so it is drawn from all that they hold.
bytes secret_of(const zookeeper_state& from) {
    std::vector<const zookeeper_state::node_map::value_type*> ordered;
    ordered.reserve(from.nodes().size());
    for (const auto& each : from.nodes()) {
        ordered.push_back(&each);
    }
    std::sort(ordered.begin(), ordered.end(), [](const auto* left, const auto* right) {
        return left->first < right->first;
    });
    bytes hash;
    for (const auto* each : ordered) {
        const zookeeper_node& node = each->second;
        bytes text = hash;
        jute::writer{text}(
            each->first, node.data, *node.acl, node.czxid, node.mzxid, node.ctime_ms, node.mtime_ms
        );
        hash = digest_id(text, "SHA-256");
        hash.erase(0, hash.rfind(':') + 1); // what stands before it is the beginning of the text
    }
    for (const auto& [id, timeout_ms] : from.sessions()) {
        bytes text = hash;
        jute::writer{text}(id, timeout_ms);
        hash = digest_id(text, "SHA-256");
        hash.erase(0, hash.rfind(':') + 1);
    }
    hash.resize(sizeof(secret));
    return hash;
}

replica::history_row history_of(const zookeeper_import& read, const rows::digest& sum) {
    replica::history_row row =
        imported_history(read.state->last(), sum, read.state->last_time_ms());
    row.password_key = secret_of(*read.state);
    return row;
}

outcome build(zookeeper_import& read, const std::filesystem::path& at, import_report& report) {
    auto opened = checkpoint_builder::open(at);
    if (!opened) {
        return unexpected{opened.error()};
    }
    checkpoint_builder& to = **opened;
    tree::tree_filling nodes{to.rows(), founding::draw_number()};
    read.state->add_reserved_nodes();
    read.state->forget_own_configuration();
    if (auto written = write_nodes(*read.state, to, nodes); !written) {
        return written;
    }
    nodes.finish();
    write_sessions(*read.state, to);
    const rows::digest sum = nodes.current_digest();
    report.digest = fmt::format("{:016x}{:016x}", sum.high, sum.low);
    report.node_count = nodes.node_count();
    report.session_count = static_cast<std::int64_t>(read.state->sessions().size());
    return to.save(history_of(read, sum));
}

} // namespace

result<import_report, std::string> import_zookeeper(
    txnlog::file_system& files,
    const std::string& data_directory,
    const std::string& log_directory,
    const data_place& into,
    zookeeper_log_use log
) {
    auto read = read_zookeeper_directories(data_directory, log_directory, log);
    if (!read) {
        return unexpected{read.error()};
    }
    import_report report;
    report.snapshot = read->snapshot;
    report.snapshot_at = read->snapshot_at;
    report.last = read->state->last();
    report.replayed_count = read->replayed_count;
    report.is_digest_proved = read->is_digest_proved;
    report.notes = read->notes;
    if (report.last <= zxid{}) {
        return unexpected{std::string{
            "there is nothing to import: no client has ever written to that ZooKeeper server, or "
            "its transaction log is in another directory. If its zoo.cfg sets dataLogDir, name "
            "that directory after its dataDir"}};
    }
    auto begun = founding::begin(files, into);
    if (!begun) {
        return unexpected{begun.error()};
    }
    try {
        if (auto built = build(*read, (*begun)->checkpoint_path(), report); !built) {
            return unexpected{built.error()};
        }
    } catch (const rows::corrupt_state& problem) {
        return unexpected{std::string{problem.what()}};
    }
    if (auto done = (*begun)->finish(report.last, epoch{read->epoch}); !done) {
        return unexpected{done.error()};
    }
    return report;
}

std::string to_text(const import_report& report) {
    const std::string source =
        report.snapshot.empty()
            ? fmt::format(
                  "{} transactions (there is no snapshot, and the log begins with the first one)",
                  report.replayed_count
              )
            : fmt::format(
                  "{} and {} transactions behind it", report.snapshot, report.replayed_count
              );
    std::string text = fmt::format(
        "imported {} nodes and {} sessions as of zxid 0x{:x}, from {}\ndigest {}\n",
        report.node_count,
        report.session_count,
        report.last.value,
        source,
        report.digest
    );
    text += report.is_digest_proved ? "the tree has the digest that ZooKeeper wrote down\n" : "";
    for (const std::string& each : report.notes) {
        text += fmt::format("note: {}\n", each);
    }
    return text;
}

} // namespace conclave::maintenance
