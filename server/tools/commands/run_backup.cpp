#include "common/certificates/store_file.hpp"
#include "server/tools/commands/admin_arguments.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/backup_command.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/own_endpoint.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/maintenance/backup_directory.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/tenant.hpp>

#include <fmt/format.h>

#include <cstdlib>
#include <vector>

namespace conclave {

namespace {

int verify_backup(const std::string& directory) {
    using maintenance::backup_directory;
    const auto opened = backup_directory::open(directory, backup_directory::purpose::reading);
    if (!opened) {
        return failure(opened.error());
    }
    const std::vector<maintenance::verification_failure> wrong = [&] {
        const progress_display display;
        return opened->verify();
    }();
    bool is_damaged = false;
    for (const maintenance::verification_failure& each : wrong) {
        fmt::print(stderr, "{}\n", each.text);
        is_damaged = is_damaged || each.is_damage;
    }
    for (const maintenance::backup_series& each : opened->manifest().series) {
        fmt::print(
            "zxid 0x{:x} ({}) to 0x{:x} ({})\n",
            each.snapshot.at.at.value,
            maintenance::iso_time(each.snapshot.time_ms),
            each.end().at.value,
            maintenance::iso_time(each.end_time_ms())
        );
    }
    fmt::print("{}\n", wrong.empty() ? "whole" : is_damaged ? "damaged" : "not verified");
    return wrong.empty() ? EXIT_SUCCESS : exit_failed;
}

/// The arguments of `conclaved backup`.
struct backup_arguments : admin_arguments {
    std::string directory;
    std::string configuration_file;
    std::string tenant;
    bool verifies = false;
    bool is_whole = false;
    std::size_t kept_count = 0;
};

void add_options(CLI::App& to, backup_arguments& given) {
    to.add_option(
          "directory", given.directory, "The directory of the backup, created if it is missing"
    )
        ->required()
        ->option_text("DIRECTORY");
    given.add_options(to);
    auto* const admin = to.get_option("--admin");
    auto* const server =
        add_option(
            to,
            "--config",
            "FILE",
            given.configuration_file,
            "Back up the server on this machine that has this configuration file, which names the "
            "admin endpoint, the CA certificates and the token"
        )
            ->excludes(admin);
    auto* const keep =
        add_option(
            to,
            "--keep",
            "N",
            given.kept_count,
            "Take a full snapshot at least once a day. After each, delete all snapshots except the "
            "last N and the first of each of the last N days. Default: delete nothing"
        )
            ->check(CLI::Range(1, 100'000));
    to.add_flag(
          "--verify",
          given.verifies,
          "Verify all files of the existing backup instead of taking a new backup"
    )
        ->excludes(admin, server, keep);
    add_option(
        to,
        "--tenant",
        "NAME",
        given.tenant,
        "Back up only this tenant, always in full. Its root certificate suffices"
    )
        ->check([](const std::string& name) {
            return name == default_tenant
                       ? "the tenant default has no backup of its own: omit --tenant"
                       : objection_to_tenant_name(name).value_or("");
        });
    to.add_flag(
        "--full", given.is_whole, "Take a full snapshot even if an incremental backup is possible"
    );
}

/// Fills in what the options leave open. @return false after an error was printed
bool apply_configuration(backup_arguments& to) {
    const auto read = load_named_configuration(to.configuration_file);
    if (!read) {
        return false;
    }
    to.address = fmt::format("{}", fmt::join(own_admin_urls(read->values), ","));
    const tls::settings& own = read->values.quorum_tls;
    if (to.keys.trusted.empty()) {
        to.keys.trusted = own.trust_store.location;
        to.keys.password = tls::password_of(own.trust_store);
    }
    if (read->values.admin_needs_client_auth && to.keys.certificate.empty()) {
        to.keys.certificate = own.key_store.location;
        to.keys.private_key = own.key_store.key_file;
        if (std::string password = tls::password_of(own.key_store); !password.empty()) {
            to.keys.password = std::move(password);
        }
    }
    if (to.token_file.empty() && to.credentials_file.empty()) {
        to.token_file = read->values.admin_token_file;
    }
    return true;
}

} // namespace

int run_backup(int count, char** values) {
    backup_arguments given;
    CLI::App command{
        "Back up a running server. The first backup in a directory is a full snapshot. Later "
        "backups are incremental: they add the transactions since the previous backup. Each file "
        "is verified before it becomes part of the backup, and a failed backup leaves no files "
        "behind.",
        "conclaved backup"};
    add_options(command, given);
    command.footer(
        "Examples:\n"
        "  conclaved backup /backup/conclave\n"
        "  conclaved backup --admin server-2:2180 --token-file token /backup/conclave\n"
        "  conclaved backup --config /etc/conclave/conclave.cfg --keep 7 /backup/conclave\n"
        "  conclaved backup --verify /backup/conclave\n\n"
        "Exit codes: 0 success, 1 the backup failed, is corrupt or could not be verified,\n"
        "2 an argument is wrong."
    );
    if (const auto done = parse(command, "[OPTIONS] DIRECTORY", count, values)) {
        return *done;
    }
    warn_of_unlisted_files(given.directory);
    if (given.verifies) {
        return verify_backup(given.directory);
    }
    if (!given.configuration_file.empty() && !apply_configuration(given)) {
        return exit_bad_usage;
    }
    const auto servers = given.servers();
    if (!servers) {
        return usage_error(servers.error());
    }
    const auto taken = [&] {
        const progress_display display;
        return take_backup(
            {*servers, given.directory, given.is_whole, given.kept_count, given.tenant}
        );
    }();
    if (!taken) {
        return failure(taken.error());
    }
    fmt::print("{}", *taken);
    return EXIT_SUCCESS;
}

} // namespace conclave
