#include "server/configuration/data_directory.hpp"
#include "server/configuration/load.hpp"
#include "server/daemon/import_check.hpp"
#include "server/daemon/old_data.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/import_source.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/from_etcd/etcd_import.hpp"
#include "server/tools/from_etcd/key_restore.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/newer_writes.hpp"
#include "server/tools/from_etcd/refusal.hpp"
#include "server/tools/from_zookeeper/import/import.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/maintenance/durable_file.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <vector>

namespace conclave {

namespace {

/// ZooKeeper's file need not suit this server, because only its directories matter.
std::optional<maintenance::data_place> find_source(const import_order& order) {
    if (order.source_log.empty() && std::filesystem::is_regular_file(order.source) &&
        !maintenance::is_zookeeper_snapshot(order.source)) {
        const configuration::settings old = configuration::load(order.source).values;
        if (!old.configuration_file.empty() && !old.data_directory.empty()) {
            return maintenance::data_place{old.data_directory, old.log_directory};
        }
    }
    return find_place(order.source, order.source_log);
}

int import_from_zookeeper(const import_order& order) {
    const auto from = find_source(order);
    if (!from) {
        return exit_bad_usage;
    }
    const bool reads_log =
        !order.is_snapshot_only && std::filesystem::is_directory(from->data_directory);
    const maintenance::zookeeper_listing source =
        reads_log ? maintenance::list_zookeeper_files(from->data_directory, from->log_directory)
                  : maintenance::zookeeper_listing{};
    const std::optional<bool> is_running = takeover::is_log_in_use(source);
    if (is_running.value_or(false)) {
        return failure(fmt::format(
            "ZooKeeper is running on {}, and the import would lack its further writes. Stop it "
            "first; for a rehearsal, import a copy of its files",
            from->data_directory
        ));
    }
    // Only root and the owner of a log can tell whether it is open. Otherwise the server checks.
    const std::string open_log =
        is_running.has_value() ? "" : open_log_text(source.logs.back().path);
    txnlog::posix_file_system files;
    const auto report = [&] {
        const progress_display display;
        return maintenance::import_zookeeper(
            files,
            from->data_directory,
            from->log_directory,
            order.into,
            order.is_snapshot_only ? maintenance::zookeeper_log_use::ignored
                                   : maintenance::zookeeper_log_use::required
        );
    }();
    if (!report) {
        return failure(report.error());
    }
    fmt::print("{}", to_text(*report));
    if (source.logs.empty()) {
        return EXIT_SUCCESS;
    }
    const auto noted = maintenance::write_text_durably(
        import_source_file(order.into.data_directory),
        import_source_text(std::max(report->last, source.logs.back().at), source.folders) + open_log
    );
    return noted ? EXIT_SUCCESS : failure(noted.error());
}

/// A server compares no databases, so this leaves it the result.
int note_etcd(
    const std::filesystem::path& database, bool is_current, const std::string& data_directory
) {
    const auto noted = maintenance::write_text_durably(
        etcd_beside_file(data_directory), etcd_beside_text(database, is_current)
    );
    return noted ? EXIT_SUCCESS : failure(noted.error());
}

int note_etcd_beside(const std::filesystem::path& snapshot, const std::string& data_directory) {
    const auto place = find_etcd_member(data_directory);
    const auto beside = place ? migration::find_etcd_files(*place) : std::nullopt;
    if (!beside || !std::filesystem::is_regular_file(beside->database) ||
        std::filesystem::equivalent(beside->database, snapshot)) {
        return EXIT_SUCCESS;
    }
    bool is_current = false;
    std::optional<migration::mapped_file> of_stopped_etcd;
    try {
        of_stopped_etcd.emplace(beside->database);
        is_current = migration::writes_after(snapshot, *beside).empty();
    } catch (const migration::refusal& problem) {
        is_current = of_stopped_etcd.has_value(); // damage is the usual reason for a snapshot
        fmt::print("note: the snapshot was not compared with etcd's files: {}\n", problem.what());
    }
    return note_etcd(beside->database, is_current, data_directory);
}

int import_from_etcd(migration::etcd_files from, const import_order& order) {
    if (order.is_snapshot_only) {
        from.log.clear();
    } else if (!order.source_log.empty()) {
        from.log = order.source_log;
    }
    const std::string report = [&] {
        const progress_display display;
        return migration::import_etcd(from, order.into);
    }();
    fmt::print("{}", report);
    return from.log.empty() ? note_etcd_beside(from.database, order.into.data_directory)
                            : note_etcd(from.database, true, order.into.data_directory);
}

} // namespace

int import_source(const import_order& order) {
    if (migration::is_key_snapshot(order.source)) {
        return usage_error(
            fmt::format("{} is a snapshot of Conclave: use conclaved restore", order.source)
        );
    }
    const auto of_etcd = migration::find_etcd_files(order.source);
    return of_etcd ? import_from_etcd(*of_etcd, order) : import_from_zookeeper(order);
}

int run_import(int count, char** values) {
    std::vector<std::string> given;
    std::string log_directory;
    bool is_snapshot_only = false;
    CLI::App command{
        "Create a data directory from the files of a stopped ZooKeeper server (3.4 to 3.9) or etcd "
        "member (3.4 to 3.7). The command reads the newest valid snapshot and the transactions "
        "after it, and does not change the source files. For an ensemble, import the same files on "
        "each server.",
        "conclaved import"};
    command
        .add_option(
            "directories",
            given,
            "The dataDir and dataLogDir of ZooKeeper, then the new dataDir, which must not contain "
            "Conclave data. A configuration file can replace the directories of either server. The "
            "first argument can also be a single snapshot file of ZooKeeper or etcd, or the "
            "--data-dir of etcd, followed by its --wal-dir if it has one"
        )
        ->required()
        ->expected(2, 3)
        ->option_text("DIRECTORY...");
    add_log_directory(command, log_directory, "Default: the new dataDir");
    command.add_flag(
        "--snapshot-only",
        is_snapshot_only,
        "Import the newest snapshot without the transaction log. Changes after the snapshot are "
        "lost"
    );
    command.footer("Examples:\n"
                   "  conclaved import /etc/zookeeper/conf/zoo.cfg /var/lib/conclave\n"
                   "  conclaved import /var/lib/zookeeper /var/lib/conclave\n"
                   "  conclaved import etcd-snapshot.db /var/lib/conclave\n\n"
                   "Exit codes: 0 success, 1 the import failed, 2 an argument is wrong.");
    const char* const usage = "[OPTIONS] ZOOKEEPER_DATA_DIR [ZOOKEEPER_LOG_DIR] DATADIR\n"
                              "       conclaved import [OPTIONS] ETCD_DATA [ETCD_WAL_DIR] DATADIR";
    if (const auto done = parse(command, usage, count, values)) {
        return *done;
    }
    const auto into = find_place(given.back(), log_directory);
    if (!into) {
        return exit_bad_usage;
    }
    const std::string source_log = given.size() == 3 ? given[1] : std::string{};
    return import_source({given.front(), source_log, *into, is_snapshot_only});
}

} // namespace conclave
