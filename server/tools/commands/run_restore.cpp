#include "common/files/user_file.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/backup_command.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/from_etcd/etcd_import.hpp"
#include "server/tools/from_etcd/key_restore.hpp"
#include "server/tools/maintenance/restore.hpp"
#include "server/tools/maintenance/subtree_extraction.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <cstdlib>
#include <iostream>

namespace conclave {

namespace {

/// The arguments of `conclaved restore`.
struct restore_order {
    std::string backup;
    maintenance::data_place into;
    target_arguments until;
    maintenance::restore_target target;
    std::string subtree;
    std::string file;
    std::string tenant;
    std::optional<std::int64_t> skipped_revision_count;
};

bool is_of_keys(const restore_order& order) {
    return migration::is_key_snapshot(order.backup) || migration::is_etcd_database(order.backup);
}

int restore_keys(const restore_order& order) {
    const std::string report = [&] {
        const progress_display display;
        return migration::restore_key_snapshot(
            order.backup, order.into, order.skipped_revision_count
        );
    }();
    fmt::print("{}", report);
    return EXIT_SUCCESS;
}

int restore_data(const restore_order& order) {
    txnlog::posix_file_system files;
    const auto report = [&] {
        const progress_display display;
        return maintenance::restore_backup(files, order.backup, order.into, order.target);
    }();
    if (!report) {
        return failure(report.error());
    }
    fmt::print("{}", to_text(*report));
    return EXIT_SUCCESS;
}

int extract_subtree(const restore_order& order) {
    result<maintenance::extraction_report, std::string> report = unexpected{std::string{}};
    const auto write = [&](std::ostream& to) {
        const progress_display display;
        report = maintenance::extract_subtree(
            order.backup, order.target, order.subtree, to, order.tenant
        );
        return report.has_value();
    };
    const bool is_file = order.file != "-";
    if (!is_file) {
        write(std::cout);
    } else if (const std::error_code failed = files::write_user_file(order.file, write)) {
        return failure(fmt::format("cannot write {}: {}", order.file, failed.message()));
    }
    if (!report) {
        return failure(report.error());
    }
    fmt::print(is_file ? stdout : stderr, "{}", to_text(*report));
    return EXIT_SUCCESS;
}

void add_target_options(CLI::App& to, restore_order& order) {
    order.until.add_options(to);
    add_option(
        to,
        "--epochs",
        "COUNT",
        order.target.epochs_passed_over,
        "If the clock is behind the backup, advance the epoch by COUNT instead of refusing. "
        "Otherwise the new epoch follows from the clock"
    )
        ->check(CLI::PositiveNumber);
    add_option(
        to,
        "--bump-revision",
        "COUNT",
        order.skipped_revision_count,
        "For a file from etcdctl snapshot save: raise the revision by at least COUNT. 0 keeps the "
        "revision and the history, so revisions may repeat. Default: the new revision follows from "
        "the clock alone"
    )
        ->check(CLI::Range(std::int64_t{0}, std::int64_t{1} << 59U));
}

void add_options(CLI::App& to, restore_order& order) {
    to.add_option(
          "backup",
          order.backup,
          "The directory of the backup, or a snapshot file from etcdctl snapshot save or /v1/backup"
    )
        ->required()
        ->option_text("BACKUP");
    auto* const directory = to.add_option(
        "directory",
        order.into.data_directory,
        "The dataDir to create, or the server's configuration file, which names dataDir and "
        "dataLogDir. The dataDir must not contain Conclave data"
    );
    directory->option_text("DATADIR");
    add_log_directory(to, order.into.log_directory, "Default: dataDir");
    add_target_options(to, order);
    auto* const subtree = add_option(
        to,
        "--subtree",
        "PATH",
        order.subtree,
        "Extract this znode and its descendants to the file given by --to-file"
    );
    auto* const file = add_option(
        to,
        "--to-file",
        "FILE",
        order.file,
        "With --subtree: the file to write, or - for standard output"
    );
    add_option(
        to,
        "--tenant",
        "NAME",
        order.tenant,
        "With --subtree: the tenant that has it. To restore a whole tenant, use conclave tenant "
        "load"
    )
        ->needs(subtree);
    subtree->needs(file)->excludes(directory);
    file->needs(subtree);
}

/// @return an error message if the options do not fit this kind of backup; else an empty string
std::string check_kind(const restore_order& order) {
    const bool selects = order.target.at || order.target.time_ms || !order.subtree.empty();
    std::error_code failed;
    if (selects && std::filesystem::is_regular_file(order.backup, failed)) {
        return "--to-zxid, --to-time and --subtree need the directory of a backup, not a file";
    }
    if (std::filesystem::equivalent(
            order.file, std::filesystem::path{order.backup} / "backup.json", failed
        )) {
        return "--to-file names the list of the backup's files: choose another name";
    }
    if (is_of_keys(order) ? order.target.epochs_passed_over.has_value()
                          : order.skipped_revision_count.has_value()) {
        return "--bump-revision is for a file of etcdctl snapshot save, --epochs for other backups";
    }
    return {};
}

} // namespace

int run_restore(int count, char** values) {
    restore_order order;
    CLI::App command{
        "Create a data directory for a stopped server from a backup. For an ensemble, stop all "
        "servers and restore the same backup to the same zxid or time on each server. With "
        "--subtree, the command instead extracts a subtree to a file, which `conclave import` can "
        "load into a running ensemble.",
        "conclaved restore"};
    add_options(command, order);
    command.footer(
        "Examples:\n"
        "  conclaved restore /backup/conclave /var/lib/conclave\n"
        "  conclaved restore --to-time 2026-11-27T20:15:03Z /backup/conclave /var/lib/conclave\n"
        "  conclaved restore /backup/conclave --subtree /app --to-file app.json\n\n"
        "Exit codes: 0 success, 1 the restore failed, 2 an argument is wrong."
    );
    const char* const usage = "[OPTIONS] BACKUP DATADIR\n"
                              "       conclaved restore BACKUP --subtree PATH --to-file FILE";
    if (const auto done = parse(command, usage, count, values)) {
        return *done;
    }
    if (const std::string problem = order.until.parse(command, order.target); !problem.empty()) {
        return usage_error(problem);
    }
    if (const std::string problem = check_kind(order); !problem.empty()) {
        return usage_error(problem);
    }
    warn_of_unlisted_files(order.backup);
    if (!order.subtree.empty()) {
        return extract_subtree(order);
    }
    if (order.into.data_directory.empty()) {
        return usage_error(
            "the dataDir to create is missing: name it, or use --subtree and --to-file"
        );
    }
    const auto into = find_place(order.into.data_directory, order.into.log_directory);
    if (!into) {
        return exit_bad_usage;
    }
    order.into = *into;
    return is_of_keys(order) ? restore_keys(order) : restore_data(order);
}

} // namespace conclave
