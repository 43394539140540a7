#include "server/tools/commands/takeover/java_process.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/configuration/java_options.hpp"
#include "server/configuration/known_keys.hpp"
#include "server/tools/preflight/process.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <unistd.h>

namespace conclave {

namespace {

namespace fs = std::filesystem;
using word_list = std::vector<std::string>;

bool is_server_class(const std::string& word) {
    return word == "org.apache.zookeeper.server.quorum.QuorumPeerMain" ||
           word == "org.apache.zookeeper.server.ZooKeeperServerMain" ||
           word == "org.apache.pulsar.zookeeper.ZooKeeperStarter";
}

/// ZooKeeper turns most lines of its file into Java flags, but reads these keys only as lines.
bool is_read_only_from_file(std::string_view key) {
    constexpr std::string_view beginnings[] = {
        "autopurge.",
        "clientPort",
        "connectToLearnerMasterLimit",
        "dataDir",
        "dataLogDir",
        "dynamicConfigFile",
        "electionAlg",
        "group.",
        "initLimit",
        "localSessions",
        "maxClientCnxns",
        "maxSessionTimeout",
        "metricsProvider.",
        "minSessionTimeout",
        "observerMasterPort",
        "oraclePath",
        "peerType",
        "portUnification",
        "quorum.auth.",
        "quorum.cnxn.",
        "quorumListenOnAllIPs",
        "reconfigEnabled",
        "secureClientPort",
        "server.",
        "sslQuorum",
        "standaloneEnabled",
        "syncEnabled",
        "syncLimit",
        "tickTime",
        "weight."};
    return std::ranges::any_of(beginnings, [key](auto each) { return key.starts_with(each); });
}

void add_flag(zookeeper_process& to, std::string_view word) {
    if (!word.starts_with("-D") || !is_name_of_flag(word.substr(2, word.find('=') - 2))) {
        return;
    }
    const std::size_t sign = std::min(word.find('='), word.size());
    std::string name{word.substr(2, sign - 2)};
    const std::string_view key = configuration::canonical_key(name);
    // A key such as jute.maxbuffer has no effect with the prefix "zookeeper.".
    if (key != name && (is_read_only_from_file(key) || is_name_of_flag(key))) {
        to.ignored_flags.push_back(std::move(name));
    } else {
        to.flags.push_back(
            {std::move(name), std::string{word.substr(std::min(sign + 1, word.size()))}}
        );
    }
}

word_list options_in(const word_list& variables, std::string_view prefix) {
    const auto found =
        std::ranges::find_if(variables, [prefix](auto& each) { return each.starts_with(prefix); });
    return found == variables.end()
               ? word_list{}
               : configuration::split_java_options(found->substr(prefix.size()));
}

/// Returns the arguments of ZooKeeper's main class; none if the process runs another program.
word_list read_flags(zookeeper_process& into, const word_list& command) {
    const auto environment = preflight::strings_of(into.id, "environ");
    const word_list variables = environment.value_or(word_list{});
    configuration::java_options options{[&into](const fs::path& file) {
        return into.reach(file);
    }};
    // Java reads them in this order, and the last value of a flag counts.
    options.add_options(options_in(variables, "JAVA_TOOL_OPTIONS="));
    options.add_arguments(options_in(variables, "JDK_JAVA_OPTIONS="));
    options.add_arguments(command);
    const auto main_class = std::ranges::find_if(options.words, is_server_class);
    if (main_class == options.words.end()) {
        return {};
    }
    word_list arguments{main_class + 1, options.words.end()};
    options.words.erase(main_class, options.words.end());
    options.add_options(options_in(variables, "_JAVA_OPTIONS="));
    for (const std::string& each : options.words) {
        add_flag(into, each);
    }
    into.option_files = options.files;
    into.unread_sources = options.unread_files;
    if (!environment) {
        into.unread_sources.push_back(preflight::proc_path(into.id, "environ"));
    }
    return arguments;
}

bool add_lines(zookeeper_process& to, const std::string& file) {
    const auto content = configuration::read_file(to.reach(file), properties_size_bytes_max);
    configuration::report ignored; // ZooKeeper runs with this file.
    for (auto& each : configuration::read_properties(content ? *content : "", file, ignored)) {
        to.lines.push_back(std::move(each));
    }
    return content.has_value();
}

/// Reads the form `PORT DATADIR [TICKTIME] [MAXCNXNS]`, which limits no connections by default.
void read_arguments(zookeeper_process& into, const word_list& arguments) {
    constexpr const char* keys[] = {"clientPort", "dataDir", "tickTime", "maxClientCnxns"};
    into.is_file_readable = true;
    into.lines.push_back({"maxClientCnxns", "0"});
    for (std::size_t index = 0; index < std::min(arguments.size(), std::size(keys)); ++index) {
        into.lines.push_back({keys[index], arguments[index]});
    }
}

void read_files(zookeeper_process& into, const std::string& file) {
    into.configuration_file = file;
    into.is_file_readable = add_lines(into, into.configuration_file);
    if (const std::string dynamic = into.setting("dynamicConfigFile"); !dynamic.empty()) {
        into.is_file_readable = add_lines(into, dynamic);
    }
    for (const property& each : into.lines) {
        if (each.key.starts_with("server.") || each.key.starts_with("group.") ||
            each.key.starts_with("weight.")) {
            static_cast<void>(add_line(into.members, each.key, each.value)); // Loading reports it.
        }
    }
    constexpr std::size_t id_size_max = 256;
    const auto content =
        configuration::read_file(into.reach(into.setting("dataDir")) / "myid", id_size_max);
    if (const auto id =
            parse_server_id(text::trim(text::split(content ? *content : "", '\n').front()))) {
        into.my_id = *id;
    }
}

} // namespace

std::string zookeeper_process::setting(std::string_view key, std::string_view otherwise) const {
    std::string found{otherwise};
    for (const property& each : flags) {
        found = each.key == fmt::format("zookeeper.{}", key) ? each.value : found;
    }
    for (const property& each : lines) {
        found = each.key == key ? each.value : found;
    }
    return found;
}

fs::path zookeeper_process::reach(const fs::path& path) const {
    if (path.is_relative()) {
        return preflight::proc_path(id, "cwd") / path;
    }
    std::error_code ignored; // Only ZooKeeper's user and root may use that link.
    const fs::path root = preflight::proc_path(id, "root");
    return fs::exists(root, ignored) && !fs::equivalent(root / path.relative_path(), path, ignored)
               ? root / path.relative_path()
               : path;
}

fs::path zookeeper_process::absolute(const fs::path& path) const {
    std::error_code ignored;
    return (fs::read_symlink(preflight::proc_path(id, "cwd"), ignored) / path).lexically_normal();
}

std::vector<std::uint16_t> zookeeper_process::configured_ports() const {
    std::vector<std::uint16_t> ports;
    for (const std::string_view key : {"clientPort", "secureClientPort"}) {
        ports.push_back(text::to_number<std::uint16_t>(setting(key)).value_or(0));
    }
    for (const auto& [number, line] : members.servers) {
        if (number == my_id.value_or(number)) {
            ports.push_back(line.client.value_or(endpoint{}).port);
            ports.push_back(line.secure_client.value_or(endpoint{}).port);
            ports.push_back(line.addresses.front().election_port);
        }
    }
    std::erase(ports, 0);
    return ports;
}

std::vector<endpoint> zookeeper_process::listeners() const {
    std::set<std::uint64_t> own;
    if (const auto visible = preflight::listeners_of(id)) {
        for (const preflight::open_listener& each : *visible) {
            own.insert(each.inode);
        }
    } else {
        const std::vector<std::uint16_t> ports = configured_ports();
        for (const tcp_socket& each : sockets_in_network_of(id)) {
            if (std::ranges::count(ports, each.local.port) != 0) {
                own.insert(each.inode);
            }
        }
    }
    std::vector<endpoint> found;
    for (const tcp_socket& each : sockets_in_network_of(::getpid())) {
        if (each.is_listening && own.contains(each.inode)) {
            found.push_back(each.local);
        }
    }
    return found;
}

const ensemble_server* zookeeper_process::own_line() const {
    const auto& servers = members.servers;
    const auto found = my_id ? servers.find(*my_id) : servers.end();
    if (found == servers.end()) {
        return servers.size() == 1 ? &servers.begin()->second : nullptr;
    }
    return &found->second;
}

std::optional<endpoint> zookeeper_process::listener_for(
    std::string_view port_key, const std::optional<endpoint>& of_line
) const {
    const std::optional<std::uint16_t> port =
        of_line ? of_line->port : text::to_number<std::uint16_t>(setting(port_key));
    const std::vector<endpoint> all = listeners();
    const auto found = std::ranges::find(all, port, &endpoint::port);
    return found == all.end() ? std::nullopt : std::optional{*found};
}

std::string zookeeper_process::warning_about_edits() const {
    constexpr std::chrono::seconds precision{2};
    const auto started_at = preflight::start_of_threads(id);
    if (!started_at) {
        return {};
    }
    const auto changed_at = [this](const std::string& file) {
        std::error_code ignored;
        return file.empty() ? fs::file_time_type::min() : fs::last_write_time(reach(file), ignored);
    };
    word_list edited;
    // ZooKeeper rewrites the file itself, right after it has written a dynamic file.
    if (changed_at(configuration_file) >
        std::max(*started_at, changed_at(setting("dynamicConfigFile"))) + precision) {
        edited.push_back(configuration_file);
    }
    std::ranges::copy_if(option_files, std::back_inserter(edited), [&](const std::string& each) {
        return changed_at(each) > *started_at + precision;
    });
    if (edited.empty()) {
        return {};
    }
    return fmt::format(
        "the file {} of ZooKeeper (process {}) was changed after its start, so ZooKeeper may run "
        "with other settings and protections than the new server will. Review that change, or "
        "restart ZooKeeper first",
        text::without_controls(edited.front()),
        id
    );
}

std::string zookeeper_process::name() const {
    return configuration_file.empty()
               ? fmt::format("process {}", id)
               : fmt::format("process {} with {}", id, text::without_controls(configuration_file));
}

bool is_name_of_flag(std::string_view key) {
    return key.starts_with("zookeeper.") || key.starts_with("java.security.") ||
           key.starts_with("znode.container.") || key == "jute.maxbuffer" ||
           key == "readonlymode.enabled";
}

std::vector<zookeeper_process> find_zookeeper_processes() {
    std::vector<zookeeper_process> found;
    for (const pid_t id : preflight::visible_processes()) {
        const word_list command = preflight::strings_of(id, "cmdline").value_or(word_list{});
        // The name of the class may itself be in an argument file.
        const bool is_java = !command.empty() && fs::path{command.front()}.filename() == "java";
        if (!is_java && std::ranges::none_of(command, is_server_class)) {
            continue;
        }
        zookeeper_process next;
        next.id = id;
        const word_list arguments = read_flags(next, command);
        if (arguments.empty()) {
            continue;
        }
        if (arguments.size() > 1 && text::to_number<std::uint16_t>(arguments.front())) {
            read_arguments(next, arguments);
        } else {
            read_files(next, arguments.front());
        }
        found.push_back(std::move(next));
    }
    return found;
}

} // namespace conclave
