#include "common/authority/private_files.hpp"
#include "common/authority/profile.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/cluster/host_folder.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/maintenance/refusal.hpp"

#include <conclave/shell_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace conclave {

namespace cluster {

namespace {

namespace fs = std::filesystem;
using authority::cluster_folder;
using authority::host;
using maintenance::refuse;

struct init_arguments {
    std::string directory;
    std::vector<std::string> hosts;
    std::string removed;
    std::string client_authority;
    std::string server_authority;
};

void add_init_options(CLI::App& to, init_arguments& given) {
    to.add_option("directory", given.directory, "The cluster folder, created if it is missing")
        ->required()
        ->option_text("DIR");
    to.add_option(
          "hosts", given.hosts, "The name or IP address of each machine that is to be added"
    )
        ->option_text("HOST");
    add_option(to, "--remove", "HOST", given.removed, "Remove this host from the members");
    add_option(
        to,
        "--client-ca",
        "FILE",
        given.client_authority,
        "Also trust the client certificates of your own CA, whose certificate is in FILE"
    );
    add_option(
        to,
        "--server-ca",
        "FILE",
        given.server_authority,
        "Also trust the server certificates of your own CA, which you put into DIR/HOST/server.pem"
    );
}

void check_new_directory(const init_arguments& given) {
    const std::string& directory = given.directory;
    if (given.hosts.empty()) {
        refuse("name the folder and then the hosts: conclaved init DIR HOST...");
    }
    const std::string& first = given.hosts.front();
    const std::size_t dot = first.find('.');
    const bool looks_like_host = dot != std::string::npos &&
                                 directory.find('/') == std::string::npos &&
                                 (directory.ends_with(first.substr(dot)) ||
                                  directory.starts_with(first.substr(0, first.rfind('.') + 1)));
    if (looks_like_host && !fs::exists(directory)) {
        refuse("{0} looks like a host: name the folder first, or write ./{0}", directory);
    }
    if (fs::exists(directory) && !fs::is_empty(directory) &&
        !fs::exists(fs::path{directory} / "operator")) {
        refuse("{} is neither empty nor a cluster folder: name a new directory", directory);
    }
}

/// Returns the hosts after the change. It refuses all wrong arguments, and writes nothing.
std::vector<host> plan_hosts(const cluster_folder& folder, const init_arguments& given) {
    const bool is_new = !folder.is_complete();
    if (is_new) {
        check_new_directory(given);
    }
    std::vector<host> all = is_new ? std::vector<host>{} : folder.hosts();
    for (const std::string& each : given.hosts) {
        const std::string name = authority::checked_host(each);
        if (const auto known = std::ranges::find(all, name, &host::name); known != all.end()) {
            if (is_new) {
                refuse("{} is named twice: each server needs a host of its own", name);
            }
            known->is_member = true;
        } else if (exists(folder.client_credential(name))) {
            refuse("{} is the name of an application: give another name of that host", name);
        } else {
            all.push_back({name, all.empty() ? 1 : all.back().id + 1, is_new, true});
        }
        if (authority::is_loopback_host(name) != authority::is_loopback_host(all.front().name)) {
            refuse(
                "{} and {} cannot reach each other: use loopback addresses for all hosts or for "
                "none",
                all.front().name,
                name
            );
        }
    }
    if (!given.removed.empty()) {
        const auto known =
            std::ranges::find(all, authority::checked_host(given.removed), &host::name);
        if (known == all.end()) {
            refuse("cannot remove {}: it is not a host of {}", given.removed, given.directory);
        }
        known->is_member = false;
    }
    if (std::ranges::none_of(all, &host::is_member)) {
        refuse("cannot remove {}: it is the last member", given.removed);
    }
    for (const std::string& file : {given.client_authority, given.server_authority}) {
        if (!file.empty() &&
            std::ranges::none_of(
                authority::read_certificates(file), &authority::certificate::is_authority
            )) {
            refuse("{} holds no CA certificate", file);
        }
    }
    return all;
}

/// Returns the beginning of a command of the shell for this cluster.
std::string connect_shell(const cluster_folder& folder) {
    try {
        const std::string section = authority::add_profile(folder.root());
        fmt::print("The shell has the profile [{}] in {}.\n", section, authority::profile_file());
        if (section != "default") {
            return "conclave @" + section;
        }
        const char* const servers = std::getenv("CONCLAVE_SERVERS"); // it hides the default profile
        return servers == nullptr || *servers == '\0' ? "conclave" : "conclave @default";
    } catch (const std::runtime_error& problem) {
        fmt::print("The shell has no profile for this cluster: {}.\n", problem.what());
        return "conclave --cluster " + shell_word(folder.root().string());
    }
}

void print_next_steps(
    const cluster_folder& folder, const std::vector<std::string>& new_hosts, bool is_new
) {
    const std::string shell = connect_shell(folder);
    std::vector<int> voters;
    std::string commands;
    for (const host& each : folder.hosts()) {
        if (!each.is_member) {
            continue;
        }
        voters.push_back(each.id);
        const fs::path own = folder.root() / each.name;
        if (!authority::is_loopback_host(each.name)) {
            commands += fmt::format(
                "  conclaved install {} --ssh {}\n", shell_word(own.string()), each.name
            );
        } else if (std::ranges::count(new_hosts, each.name) != 0) {
            commands +=
                fmt::format("  conclaved {} &\n", shell_word((own / configuration_name).string()));
        }
    }
    fmt::print("\nNext:\n{}", commands);
    if (is_new) {
        fmt::print("  {0} status\n  {0} cert issue NAME --znodes /NAME --keys /NAME/\n", shell);
    } else {
        fmt::print("  {} status -voters {}\n", shell, fmt::join(voters, ","));
    }
}

void initialize(const cluster_folder& folder, const init_arguments& given) {
    const fs::path root =
        folder.root().has_filename() ? folder.root() : folder.root().parent_path();
    create_directories(absolute(root).parent_path());
    authority::make_directory(root);
    const auto held = folder.lock();
    const bool is_new = !folder.is_complete();
    const std::vector<host> all = plan_hosts(folder, given); // another init may have run meanwhile
    folder.create_secrets();
    if (!given.client_authority.empty()) {
        folder.add_trust(authority::client_trust_name, given.client_authority);
    }
    if (!given.server_authority.empty()) {
        folder.add_trust(authority::server_trust_name, given.server_authority);
    }
    folder.save_hosts(all);
    std::vector<std::string> new_hosts;
    for (const host& each : all) {
        const fs::path own = root / each.name;
        const bool is_there = exists(own / configuration_name);
        if (!is_there && !each.is_member) {
            continue;
        }
        if (!is_there) {
            new_hosts.push_back(each.name);
        }
        const bool has_changed = write_host_folder(folder, each);
        const char* const state = !is_there ? "created" : has_changed ? "updated" : "unchanged";
        fmt::print(
            "{}: server {}, {}\n", own.string(), each.id, each.is_member ? state : "removed"
        );
    }
    for (const host& each : all) {
        if (each.is_member) {
            check_host_folder(root / each.name);
        }
    }
    if (is_new) {
        fmt::print(
            "{} has the CA keys. Keep it secret, and keep a copy.\n", (root / "operator").string()
        );
    }
    print_next_steps(folder, new_hosts, is_new);
}

} // namespace

} // namespace cluster

int run_init(int count, char** values) {
    cluster::init_arguments given;
    CLI::App command{
        "Write a cluster folder: a complete installation for each host in DIR/HOST, with TLS and "
        "authorization on all ports, and the CA keys in DIR/operator. The shell gets a profile for "
        "the cluster. A later run adds hosts, and keeps all keys and your changes to the settings.",
        "conclaved init"};
    cluster::add_init_options(command, given);
    command.footer(
        "Examples:\n"
        "  conclaved init cluster s1.example.org s2.example.org s3.example.org\n"
        "  conclaved init cluster s4.example.org --remove s3.example.org\n"
        "  conclaved init trial 127.0.0.1 127.0.0.2 127.0.0.3\n\n"
        "Exit codes: 0 success, 1 a file cannot be written or used, 2 an argument is wrong."
    );
    if (const auto done = parse(command, "[OPTIONS] DIR [HOST...]", count, values)) {
        return *done;
    }
    const authority::cluster_folder folder{given.directory};
    try {
        cluster::plan_hosts(folder, given);
    } catch (const std::runtime_error& problem) {
        return usage_error(problem.what());
    }
    cluster::initialize(folder, given);
    return EXIT_SUCCESS;
}

} // namespace conclave
