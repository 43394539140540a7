/// The commands that move the clients: from ZooKeeper to Conclave, and back.
#include "server/daemon/operator_token.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/tools/commands/admin_client.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/takeover/takeover_settings.hpp"
#include "server/tools/from_zookeeper/takeover/control_socket.hpp"
#include "server/tools/from_zookeeper/takeover/guided_switch.hpp"
#include "server/tools/from_zookeeper/takeover/leftovers.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/from_zookeeper/takeover/way_back.hpp"

namespace conclave {

namespace {

result<takeover::status, std::string> download_status(admin_client& from, const std::string& name) {
    constexpr std::size_t size_max = std::size_t{1} << 20;
    std::string body;
    const auto reply = from.download("/v1/takeover", [&](bytes_view part) {
        return body.append(part).size() < size_max;
    });
    if (!reply) {
        return unexpected{reply.error()};
    }
    if (auto parsed = takeover::parse_status(body)) {
        return std::move(*parsed);
    }
    return unexpected{fmt::format("the server at {} is not following ZooKeeper", name)};
}

std::function<bool()> ask_for_readiness(const admin_address& address) {
    return [client = admin_client{{address}}]() mutable {
        const auto ready = client.download("/readyz", [](bytes_view) { return true; });
        return ready && ready->status == 200;
    };
}

/// A follower becomes a server at the end, and a server has no such route.
takeover::switched_server remote_server(const admin_address& address) {
    const std::string name = to_string(address);
    const admin_client reaching{
        {address},
        "The new server needs admin.enableServer=true, an admin.serverPort that ZooKeeper does not "
        "use, and admin.serverAddress=* for other machines. On its own machine, name its "
        "configuration file instead"};
    const std::function<bool()> serves = ask_for_readiness(address);
    const auto ask = [client = reaching, name, serves, has_followed = false]() mutable {
        auto reply = download_status(client, name);
        has_followed = has_followed || reply;
        if (reply || !serves()) {
            return reply;
        }
        if (has_followed) {
            reply = takeover::finished_status();
        } else {
            reply = unexpected{fmt::format(
                "the server at {} is not following ZooKeeper, but serves clients. If it has taken "
                "over from ZooKeeper, its switch is complete",
                name
            )};
        }
        return reply;
    };
    return {name, address.origin.at.host, ask, serves};
}

takeover::switched_server
local_server(const std::string& name, const configuration::settings& configured) {
    takeover::follower_settings settings;
    settings.folder = {configured.data_directory};
    // Only the first answer is reviewed: that takes time, and ZooKeeper is just stopping later on.
    const auto ask = [reviewed = make_review_settings(configured), is_first = true]() mutable {
        return std::exchange(is_first, false) ? takeover::read_reviewed_status(reviewed)
                                              : takeover::read_status(reviewed.folder);
    };
    std::function<bool()> serves;
    if (const auto own = parse_admin_address(to_string(endpoint{
            fence::is_wildcard(configured.admin_host) ? "127.0.0.1" : configured.admin_host,
            configured.admin_port}));
        own && configured.listeners.empty() && configured.admin_enabled &&
        !configured.admin_forces_https) {
        serves = ask_for_readiness(*own);
    }
    return {name, "127.0.0.1", ask, serves, [settings] {
                return takeover::finish(settings, {});
            }};
}

/// A relative path in zoo.cfg starts at ZooKeeper's working directory. Data written to another
/// place would leave ZooKeeper with its old files, and it would serve those.
maintenance::data_place target_of_rollback(const std::string& given) {
    namespace fs = std::filesystem;
    maintenance::data_place place = zookeeper_place(given);
    if (place.data_directory == given) {
        return place;
    }
    for (std::string* const each : {&place.data_directory, &place.log_directory}) {
        const fs::path path{*each};
        if (path.empty() || path.is_absolute()) {
            continue;
        }
        // A dataLogDir may be missing, because only the snapshot in the dataDir is written.
        if (each == &place.data_directory && !fs::exists(path / "version-2") &&
            !fs::exists(path / "myid") && !(fs::is_directory(path) && fs::is_empty(path))) {
            takeover::refuse(
                "{} names the relative path {}, but {} is not a directory of ZooKeeper's. Run the "
                "command in ZooKeeper's working directory, and create that directory first if it "
                "is new",
                given,
                *each,
                fs::absolute(path).string()
            );
        }
        *each = fs::absolute(path);
    }
    return place;
}

} // namespace

int run_switch(int count, char** values) {
    std::vector<std::string> names;
    takeover::switch_order order;
    std::string token_file;
    remote::tls_files keys;
    CLI::App command{
        "Move the clients from ZooKeeper to the servers that follow it. The command checks that "
        "the new servers are ready and agree, says which ZooKeeper server to stop next, and waits "
        "for the proof that no acknowledged write is missing.",
        "conclaved switch"};
    add_option(
        command,
        "servers",
        "SERVER...",
        names,
        "Each new server: its admin endpoint (HOST:PORT), or, on this machine, its configuration "
        "file or dataDir"
    )
        ->required()
        ->delimiter(',');
    add_option(
        command,
        "--stop",
        "COMMAND",
        order.stop_command,
        "Stop the ZooKeeper servers with this shell command instead of asking; {id} and {host} "
        "stand for the server"
    );
    add_option(
        command,
        "--start",
        "COMMAND",
        order.start_command,
        "If the switch fails, start the stopped ZooKeeper servers again with this shell command"
    );
    command.add_flag("--check", order.checks_only, "Print the table of checks, and stop nothing");
    command.add_flag(
        "--only-these",
        order.is_partial,
        "Switch even if the arguments omit some of the new servers"
    );
    add_option(
        command,
        "--token-file",
        "FILE",
        token_file,
        "The token of the admin endpoints, if they require one"
    );
    add_option(command, "--ca", "FILE", keys.trusted, "For https: trusted certificates (PEM)");
    CLI::Option* const certificate = add_option(
        command,
        "--certificate",
        "FILE",
        keys.certificate,
        "For https: the client certificate (PEM)"
    );
    add_option(
        command, "--key", "FILE", keys.private_key, "With --certificate: its private key (PEM)"
    )
        ->needs(certificate);
    command.footer("Examples:\n"
                   "  conclaved switch /etc/conclave/conclave.cfg\n"
                   "  conclaved switch zk1:2180 zk2:2180 zk3:2180 --stop 'ssh {host} systemctl "
                   "mask --now zookeeper'\n\n"
                   "Exit codes: 0 success, 1 the switch is not complete, 2 an argument is wrong.");
    if (const auto done = parse(command, "[OPTIONS] SERVER...", count, values)) {
        return *done;
    }
    for (const std::string& each : names) {
        if (auto address = parse_admin_address(each); address && !std::filesystem::exists(each)) {
            address->keys = std::make_shared<remote::tls_client>(keys);
            address->patience = std::chrono::seconds{2};
            address->authorization =
                token_file.empty() ? "" : "Bearer " + read_operator_token(token_file).text;
            order.servers.push_back(remote_server(*address));
        } else if (const auto read = load_new_server(each)) {
            order.servers.push_back(local_server(each, read->values));
        } else {
            return exit_bad_usage;
        }
    }
    takeover::guide_switch(order);
    return EXIT_SUCCESS;
}

int run_switch_back(int count, char** values) {
    std::string from;
    std::string to;
    std::string log_directory;
    bool is_forced = false;
    CLI::App command{
        "Hand the data and the sessions of a stopped Conclave server back to a stopped ZooKeeper "
        "server. Stop all Conclave servers, run this for each pair of servers, then start "
        "ZooKeeper: no acknowledged write is lost. ZooKeeper's earlier files are moved aside.",
        "conclaved switch-back"};
    add_option(
        command, "from", "CONCLAVE", from, "The configuration file or the dataDir of Conclave"
    )
        ->required();
    add_option(
        command,
        "to",
        "ZOOKEEPER",
        to,
        "The zoo.cfg of ZooKeeper, or its dataDir if it has no dataLogDir"
    )
        ->required();
    add_log_directory(command, log_directory, "Default: where Conclave's log was last");
    command.add_flag(
        "--force",
        is_forced,
        "Roll back even if etcd keys would be lost, or if ZooKeeper's configuration lists other "
        "members"
    );
    command.footer(
        "Examples:\n"
        "  conclaved switch-back /etc/conclave/conclave.cfg /etc/zookeeper/conf/zoo.cfg\n\n"
        "Exit codes: 0 success, 1 failure, 2 an argument is wrong."
    );
    if (const auto done = parse(command, "[OPTIONS] CONCLAVE ZOOKEEPER", count, values)) {
        return *done;
    }
    const auto place = find_data(from, log_directory);
    if (!place) {
        return exit_bad_usage;
    }
    fmt::print(
        "{}start first the ZooKeeper server that got the highest zxid\n",
        takeover::switch_back(*place, target_of_rollback(to), zookeeper_members(to), is_forced)
    );
    return EXIT_SUCCESS;
}

} // namespace conclave
