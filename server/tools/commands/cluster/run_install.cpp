#include "server/tools/commands/admin_download.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/cluster/host_folder.hpp"
#include "server/tools/commands/cluster/installation.hpp"
#include "server/tools/commands/cluster/programs.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/own_endpoint.hpp"

#include <conclave/shell_word.hpp>

#include <fmt/format.h>

#include <cstdlib>
#include <thread>

namespace conclave {

namespace cluster {

namespace {

/// The private key leaves no copy in a home directory.
constexpr std::string_view remote_script =
    R"sh(set -e; folder=$(mktemp -d); trap 'rm -rf "$folder"' EXIT; tar -xof - -C "$folder"; )sh"
    R"sh([ "$(id -u)" = 0 ] || set -- sudo -n; "$@" conclaved install "$folder")sh";

int install_over_ssh(const std::filesystem::path& folder, const std::string& destination) {
    std::vector<std::string_view> names{
        configuration_name,
        id_name,
        authority::server_credential_name,
        authority::server_trust_name,
        authority::client_trust_name,
        authority::token_name};
    if (exists(folder / bootstrap_mark_name)) {
        names.push_back(bootstrap_mark_name);
    }
    const std::string pipeline = fmt::format(
        "tar -chf - -C {} {} | ssh -- {} {}",
        shell_word(absolute(folder).string()),
        fmt::join(names, " "),
        shell_word(destination),
        shell_word("sh -c " + shell_word(remote_script))
    );
    if (run_program({"sh", "-c", pipeline}) != 0) {
        return failure(fmt::format("the installation on {} has failed", destination));
    }
    return EXIT_SUCCESS;
}

/// @return true once the server answers the probe with 200
bool await_probe(
    const configuration::settings& of, const std::string& probe, std::chrono::seconds limit
) {
    using clock = std::chrono::steady_clock;
    remote::tls_files files;
    files.trusted = of.quorum_tls.trust_store.location;
    const auto keys = std::make_shared<remote::tls_client>(files);
    for (const auto end = clock::now() + limit; clock::now() < end;) {
        for (const std::string& url : own_admin_urls(of)) {
            auto address = parse_admin_address(url);
            if (!address) {
                return false;
            }
            address->keys = keys;
            address->patience = limit;
            if (const auto said = download(*address, probe, [](bytes_view) { return true; })) {
                if (said->status == 200) {
                    return true;
                }
                break;
            }
        }
        std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
    return false;
}

int report_start(const configuration::settings& of) {
    const auto id = of.server.value;
    fmt::print(
        "server {} is installed, with a backup every five minutes in /var/backups/conclave\n", id
    );
    if (!of.admin_enabled) {
        return EXIT_SUCCESS;
    }
    if (!await_probe(of, "/livez", std::chrono::seconds{30})) {
        std::fflush(stdout);
        return failure(
            fmt::format("server {} has not started: journalctl -u conclave shows why", id)
        );
    }
    if (await_probe(of, "/readyz", std::chrono::seconds{5})) {
        fmt::print("server {} is serving. Check the cluster with: conclave status\n", id);
    } else {
        fmt::print("server {} has started, and is waiting for the other servers\n", id);
    }
    return EXIT_SUCCESS;
}

} // namespace

} // namespace cluster

int run_install(int count, char** values) {
    std::string folder;
    std::string destination;
    CLI::App command{
        "Install the folder of a host, which conclaved init has written, as the systemd service "
        "conclave, and enable the backup timer. The command refuses a machine that has data of "
        "another server. Repeat it after a renewal or after a change of the members.",
        "conclaved install"};
    command.add_option("directory", folder, "The folder of the host")
        ->required()
        ->option_text("DIR/HOST");
    const auto* const ssh = add_option(
        command,
        "--ssh",
        "[USER@]HOST",
        destination,
        "Copy the folder to this machine, and install it there. A user other than root needs sudo "
        "without a password. Default: install on this machine"
    );
    command.footer("Examples:\n"
                   "  conclaved install cluster/s1.example.org --ssh s1.example.org\n"
                   "  sudo conclaved install s1.example.org\n\n"
                   "Exit codes: 0 success, 1 the installation has failed or was refused, 2 an "
                   "argument is wrong.");
    if (const auto done = parse(command, "[OPTIONS] DIR/HOST", count, values)) {
        return *done;
    }
    const configuration::settings checked = cluster::check_host_folder(folder);
    return ssh->count() > 0 ? cluster::install_over_ssh(folder, destination)
                            : cluster::report_start(cluster::install_service(folder, checked));
}

} // namespace conclave
