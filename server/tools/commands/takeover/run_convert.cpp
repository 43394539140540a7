/// The command that writes a server's configuration from the ZooKeeper on this machine.
#include "server/configuration/known_keys.hpp"
#include "server/configuration/load.hpp"
#include "server/daemon/file_check.hpp"
#include "server/daemon/takeover_guard/takeover_record.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/takeover/conversion.hpp"
#include "server/tools/maintenance/refusal.hpp"

#include <algorithm>

namespace conclave {

namespace {

namespace fs = std::filesystem;
using maintenance::refuse;

struct convert_arguments {
    std::string file = "/etc/conclave/conclave.cfg";
    std::string data_directory = "/var/lib/conclave";
    pid_t process = 0;
    std::string trusted;
    std::string key;
    std::vector<std::string> waived;
    std::vector<std::string> properties;
};

zookeeper_process choose_process(pid_t wanted) {
    std::vector<zookeeper_process> all = find_zookeeper_processes();
    std::erase_if(all, [wanted](const zookeeper_process& each) {
        return wanted != 0 ? each.id != wanted : each.listeners().empty() && each.is_file_readable;
    });
    if (all.empty()) {
        refuse(
            "no running ZooKeeper server was found{}. Run the command as root, on ZooKeeper's host "
            "and in its network",
            wanted != 0 ? fmt::format(" with the process id {}", wanted) : ""
        );
    }
    if (all.size() > 1) {
        std::string names;
        for (const zookeeper_process& each : all) {
            names += "\n  " + each.name();
        }
        refuse("several ZooKeeper servers run on this machine; choose one with --pid:{}", names);
    }
    if (!all.front().is_file_readable) {
        refuse(
            "cannot read the configuration of ZooKeeper ({}); run the command as root",
            all.front().name()
        );
    }
    return std::move(all.front());
}

conversion_order order_of(const convert_arguments& given) {
    conversion_order made{
        fs::absolute(given.data_directory), {}, {given.waived.begin(), given.waived.end()}};
    if (!given.key.empty()) {
        made.overrides = {
            {"sslQuorum", "true"},
            {"ssl.quorum.keyStore.location", fs::absolute(given.key)},
            {"ssl.quorum.trustStore.location", fs::absolute(given.trusted)}};
    }
    for (const std::string_view each : given.properties) {
        const std::size_t sign = each.find('=');
        const std::string key{configuration::canonical_key(each.substr(0, sign))};
        const configuration::key_rule* const rule = configuration::find_key(key);
        const std::string value{each.substr(sign + 1)};
        const bool is_path =
            rule != nullptr && rule->holds == configuration::content::path && !value.empty();
        made.overrides[key] = is_path ? fs::absolute(value).string() : value;
    }
    if (const auto directory = made.overrides.extract("dataDir")) {
        made.data_directory = directory.mapped();
    }
    return made;
}

/// The file of a server that has data must not be replaced by one that follows ZooKeeper.
void require_no_server(const fs::path& file, const std::string& data_directory) {
    const configuration::settings present = configuration::load(file).values;
    for (const std::string& each :
         {data_directory, present.configuration_file.empty() ? "" : present.data_directory}) {
        if (!each.empty() && fence::takeover_folder{each}.has_server_data()) {
            refuse(
                "{} holds data of a server already, so nothing was written. Name another file and "
                "another --data-dir; or, if that data is not needed, remove the folders conclave "
                "and takeover from it",
                each
            );
        }
    }
}

/// Reads the file as the server will, and adds what the server would say about it.
void review_file(const fs::path& file, conversion& into) {
    const configuration::loaded read = configuration::load(file, {.strict = true});
    for (const configuration::diagnostic& each : read.diagnostics) {
        if (each.level != configuration::severity::note) {
            (each.level == configuration::severity::error ? into.problems : into.differences)
                .push_back(each.text);
        }
    }
    if (read.usable()) {
        std::ranges::copy(problems_in_files(read), std::back_inserter(into.problems));
    }
}

/// The first file that was replaced is kept, however often the command runs.
void install_file(const fs::path& written, const fs::path& file) {
    const fs::path kept = file.string() + ".before-convert";
    if (fs::exists(file) && !fs::exists(kept)) {
        fs::copy_file(file, kept);
        fmt::print("the earlier file is kept as {}\n", kept.string());
    }
    fs::rename(written, file);
}

int write_configuration(const convert_arguments& given) {
    const zookeeper_process old = choose_process(given.process);
    const conversion_order order = order_of(given);
    const fs::path file = fs::absolute(given.file);
    if (std::error_code ignored; fs::equivalent(file, old.reach(old.configuration_file), ignored)) {
        return usage_error("that is ZooKeeper's own file; name the file of the new server");
    }
    require_no_server(file, order.data_directory);
    fmt::print("ZooKeeper: {}\n", old.name());
    service_files files{order.data_directory, file.string() + ".files"};
    conversion made = convert(old, order, files);
    const fs::path written = file.string() + ".new";
    if (made.problems.empty()) {
        fs::create_directories(file.parent_path());
        files.make_folder(order.data_directory);
        if (const auto log = made.settings.find("dataLogDir"); log != made.settings.end()) {
            files.make_folder(log->second);
        }
        if (made.my_id) {
            files.write(fs::path{order.data_directory} / "myid", to_string(*made.my_id) + '\n');
        }
        files.write_all();
        files.write(written, to_file_text(made, old));
        review_file(written, made);
    }
    for (const std::string& each : made.differences) {
        fmt::print("note: {}\n", each);
    }
    for (const std::string& each : made.problems) {
        fmt::print("problem: {}\n", each);
    }
    if (!made.problems.empty()) {
        fs::remove(written);
        fmt::print("{} was not written; -D KEY=VALUE changes a setting\n", file.string());
        return exit_failed;
    }
    install_file(written, file);
    fmt::print(
        "wrote {} for the user {}\nnext, start the new server, which follows ZooKeeper until "
        "conclaved switch\n",
        file.string(),
        files.user()
    );
    return EXIT_SUCCESS;
}

} // namespace

int run_convert(int count, char** values) {
    convert_arguments given;
    CLI::App command{
        "Write the configuration of a server that replaces the ZooKeeper running on this machine. "
        "The command reads ZooKeeper's zoo.cfg, dynamic file, Java flags, myid and open sockets, "
        "and prints what will differ. It does not change ZooKeeper's files.",
        "conclaved convert"};
    add_option(command, "file", "FILE", given.file, "The file to write. Default: " + given.file);
    add_option(
        command,
        "--data-dir",
        "DIRECTORY",
        given.data_directory,
        "The dataDir of the new server. Default: " + given.data_directory
    );
    add_option(
        command, "--pid", "NUMBER", given.process, "The process of ZooKeeper, if several run here"
    );
    CLI::Option* const trusted = add_option(
        command,
        "--ca",
        "FILE",
        given.trusted,
        "For TLS between the new servers: trusted certificates (PEM)"
    );
    trusted->needs(
        add_option(
            command, "--key", "FILE", given.key, "With --ca: private key and certificate (PEM)"
        )
            ->needs(trusted)
    );
    add_option(
        command,
        "--waive",
        "SETTING",
        given.waived,
        "Accept the loss of this security setting, which Conclave does not support. May be repeated"
    )
        ->allow_extra_args(false);
    add_option(
        command, "-D", "KEY=VALUE", given.properties, "Add or replace a setting. May be repeated"
    )
        ->allow_extra_args(false);
    command.footer("Examples:\n"
                   "  conclaved convert\n"
                   "  conclaved convert --ca authority.pem --key zk1.pem\n"
                   "  conclaved convert --data-dir /data/conclave -D electionTimeout=3000\n\n"
                   "Exit codes: 0 success, 1 the file was not written, 2 an argument is wrong.");
    if (const auto done = parse(command, "[OPTIONS] [FILE]", count, values)) {
        return *done;
    }
    for (const std::string& each : given.properties) {
        if (each.find('=') == std::string::npos) {
            return usage_error("-D needs KEY=VALUE");
        }
    }
    return write_configuration(given);
}

} // namespace conclave
