#include "client/shell/command.hpp"
#include "client/shell/commands/commands.hpp"
#include "client/shell/keys/command.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::shell {

namespace {

using runner = outcome<> (*)(shell&, const arguments&);

constexpr std::size_t any = any_number_of_words;

/// A command of zkCli.sh that needs a server.
constexpr command known(
    std::string_view name,
    std::string_view zkcli_usage,
    std::string_view options,
    std::size_t words_min,
    std::size_t words_max,
    std::size_t path_count,
    runner run
) {
    return {name, zkcli_usage, options, words_min, words_max, path_count, run};
}

/// A command that zkCli.sh does not have.
constexpr command
own(std::string_view name,
    std::string_view options,
    std::size_t words_min,
    std::size_t words_max,
    std::size_t path_count,
    runner run) {
    command made{name, {}, options, words_min, words_max, path_count, run};
    made.is_in_zkcli = false;
    return made;
}

/// Needs no session.
constexpr command local(command which) {
    which.needs_server = false;
    return which;
}

/// Needs no session, but asks more with one.
constexpr command using_session(command which) {
    which.uses_session = true;
    return local(which);
}

/// Its words after the path are another program and its arguments.
constexpr command running(command which) {
    which.runs_others = true;
    return which;
}

constexpr command paged(command which) {
    which.is_long = true;
    return which;
}

constexpr command here_by_default(command which) {
    which.path_is_optional = true;
    return which;
}

constexpr command with_own_options(std::string_view rules, command which) {
    which.own_options = rules;
    return which;
}

/// A command of `conclaved`.
constexpr command passed_on(std::string_view name, runner run) {
    command made = local(own(name, "", 0, any, 0, run));
    made.is_passed_on = true;
    return made;
}

constexpr std::string_view add_watch_usage =
    "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is "
    "PERSISTENT_RECURSIVE";
constexpr std::string_view reconfig_usage =
    "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | "
    "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]";
constexpr std::string_view find_options = "name: ephemeral persistent size: empty text: L:";

constexpr std::array table{
    known("addWatch", add_watch_usage, "m:", 1, 1, 1, commands::add_watch),
    known("addauth", "scheme auth", "", 1, 2, 0, commands::add_auth),
    passed_on("backup", commands::backup),
    own("bench", "n: c: s:", 0, 1, 1, commands::bench),
    own("cd", "", 0, 1, 1, commands::change_node),
    local(known("close", "", "", 0, 0, 0, commands::close)),
    local(own("completion", "", 1, 1, 0, commands::completion_script)),
    known("config", "[-c] [-w] [-s]", "c w s", 0, 0, 0, commands::config),
    local(known("connect", "host:port", "", 0, 1, 0, commands::connect)),
    own("cp", "r f", 2, 2, 2, commands::copy),
    with_own_options(
        "p",
        known(
            "create",
            "[-s] [-e] [-c] [-t ttl] path [data] [acl]",
            "s e c t:",
            1,
            3,
            1,
            commands::create
        )
    ),
    known("delete", "[-v version] path", "v:", 1, 1, 1, commands::remove),
    known("deleteall", "path [-b batch size]", "b:", 1, 1, 1, commands::delete_all),
    known("delquota", "[-n|-b|-N|-B] path", "n b N B", 1, 1, 1, commands::remove_quota),
    own("diff", "acl with:", 1, 2, 2, commands::diff),
    passed_on("doctor", commands::doctor),
    own("edit", "", 1, 1, 1, commands::edit),
    running(own("elect", "id: kazoo kv", 2, any, 1, commands::elect)),
    own("export", "", 1, 2, 1, commands::export_subtree),
    paged(here_by_default(own("find", find_options, 1, 1, 1, commands::find))),
    known("get", "[-s] [-w] [-b] [-x] path", "s w b x n", 1, 1, 1, commands::get),
    known("getAcl", "[-s] path", "s", 1, 1, 1, commands::get_acl),
    known("getAllChildrenNumber", "path", "", 1, 1, 1, commands::get_all_children_number),
    known("getEphemerals", "path", "", 0, 1, 1, commands::get_ephemerals),
    paged(local(own("help", "", 0, 1, 0, commands::help))),
    local(known("history", "", "", 0, 0, 0, commands::history)),
    own("import", "f r n", 2, 2, 1, commands::import_subtree),
    passed_on("import-zookeeper", commands::import_zookeeper),
    local(own("kv", keys::options, 1, any, 0, keys::run)),
    known("listquota", "path", "", 1, 1, 1, commands::list_quota),
    running(own("lock", "t: id: kazoo kv", 2, any, 1, commands::lock)),
    paged(here_by_default(known("ls", "[-s] [-w] [-R] path", "s w R", 1, 1, 1, commands::ls))),
    passed_on("mirror", commands::mirror),
    own("mv", "", 2, 2, 2, commands::move),
    local(known("printwatches", "on|off", "", 0, 1, 0, commands::print_watches)),
    local(own("pwd", "", 0, 0, 0, commands::print_node)),
    local(known("quit", "", "", 0, 0, 0, commands::quit)),
    known(
        "reconfig", reconfig_usage, "s v: file: members: add: remove:", 0, 0, 0, commands::reconfig
    ),
    local(known("redo", "cmdno", "", 1, 1, 0, commands::redo)),
    known(
        "removewatches", "path [-c|-d|-a] [-l]", "c d a p r l", 1, 1, 1, commands::remove_watches
    ),
    passed_on("restore", commands::restore),
    own("rm", "r f", 1, any, any, commands::rm),
    known("set", "[-s] [-v version] path data", "s v: b", 2, 2, 1, commands::set),
    known("setAcl", "[-s] [-v version] [-R] path acl", "s v: R", 2, 2, 1, commands::set_acl),
    known("setquota", "-n|-b|-N|-B val path", "n: b: N: B:", 1, 1, 1, commands::set_quota),
    known("stat", "[-w] path", "w", 1, 1, 1, commands::stat),
    using_session(own("status", "", 0, 0, 0, commands::status)),
    known("sync", "path", "", 1, 1, 1, commands::sync),
    paged(here_by_default(own("tree", "d L:", 1, 1, 1, commands::tree))),
    local(known("version", "", "", 0, 0, 0, commands::version)),
    own("watch", "r n:", 1, 1, 1, commands::watch),
    known("whoami", "", "", 0, 0, 0, commands::who_am_i),
    local(own("why", "a: k: kv", 1, 2, 0, commands::why)),
};

/// Names that users bring along from other shells.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> other_names{{
    {"exit", "quit"},
    {"\\q", "quit"},
    {"?", "help"},
    {"cat", "get"},
}};

const command* find_exactly(std::string_view name) {
    const auto* const found = std::find_if(table.begin(), table.end(), [&](const command& each) {
        return each.name == name;
    });
    return found == table.end() ? nullptr : found;
}

} // namespace

std::span<const command> all_commands() {
    return table;
}

const command* find_command(std::string_view name, bool only_zkcli) {
    const command* const exact = find_exactly(name);
    if (only_zkcli || exact != nullptr) {
        return exact != nullptr && (exact->is_in_zkcli || !only_zkcli) ? exact : nullptr;
    }
    for (const auto& [other, ours] : other_names) {
        if (other == name) {
            return find_exactly(ours);
        }
    }
    const std::string lower = text::lower_case(name);
    const auto* const found = std::find_if(table.begin(), table.end(), [&](const command& each) {
        return text::lower_case(each.name) == lower;
    });
    return found == table.end() ? nullptr : found;
}

command as_called(command of, const std::vector<std::string>& words) {
    const auto given = parse_leading_arguments(of.options, words);
    if (given && given->has("kv")) {
        of.needs_server = false;
        of.path_count = 0;
    }
    return of;
}

std::string option_rules(const command& of, bool only_zkcli) {
    const bool is_all = only_zkcli || of.own_options.empty();
    return is_all ? std::string{of.options} : fmt::format("{} {}", of.options, of.own_options);
}

std::string zkcli_usage_line(const command& of) {
    return of.zkcli_usage.empty() ? std::string{of.name}
                                  : fmt::format("{} {}", of.name, of.zkcli_usage);
}

std::string zkcli_help() {
    std::string text =
        "ZooKeeper -server host:port -client-configuration properties-file cmd args\n";
    for (const command& each : table) {
        if (each.is_in_zkcli) {
            text += fmt::format("\t{} {}\n", each.name, each.zkcli_usage);
        }
    }
    return text;
}

} // namespace conclave::shell
