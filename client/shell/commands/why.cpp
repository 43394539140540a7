/// Asks the admin endpoint of a server what operators ask when something is wrong.
#include "client/shell/admin_endpoint.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/commands/sizes.hpp"
#include "client/shell/keys/records.hpp"
#include "client/shell/shell.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::shell::commands {

namespace {

constexpr std::string_view why_usage =
    "usage: why no-leader | sessions | session ID | leases | lock [-kv] PATH | slow | disk | full";

/// One kind of question.
struct question {
    std::string_view name;
    std::string_view target; ///< what follows the name goes behind it
    bool takes_word = false;
    std::string_view list; ///< of the answer's members, the one that is shown as a table
    std::vector<std::string> columns;
};

const std::vector<question>& all_questions() {
    static const std::vector<question> questions{
        {"no-leader",
         "/v1/why/no-leader",
         false,
         "members",
         {"server_id", "is_voter", "is_self", "is_linked", "last_error", "address"}},
        {"sessions",
         "/v1/why/sessions",
         false,
         "sessions",
         {"session_id", "how", "silent_ms", "timeout_ms", "address", "ephemeral_count"}},
        {"session", "/v1/why/session/", true, "", {}},
        {"lock", "/v1/why/lock", true, "contenders", {}},
        {"lock -kv",
         "/v1/why/key-lock?name=",
         true,
         "contenders",
         {"identifier", "address", "user", "lease_id", "ttl_s", "create_revision"}},
        {"leases",
         "/v1/why/leases",
         false,
         "leases",
         {"lease_id", "age_ms", "ttl_s", "address", "user", "keys"}},
        {"slow",
         "/v1/why/slow",
         false,
         "requests",
         {"operation", "path", "total_ms", "slowest_stage", "session_id", "address"}},
        {"full", "", false, "", {}},
        {"disk",
         "/v1/why/disk",
         false,
         "servers",
         {"server_id", "p50_ms", "p99_ms", "max_ms", "recent_mean_ms", "sync_count"}},
    };
    return questions;
}

std::string url_text(std::string_view path) {
    std::string encoded;
    for (const char each : path) {
        const bool is_plain = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
                              (each >= '0' && each <= '9') ||
                              std::string_view{"/-._~"}.find(each) != std::string_view::npos;
        encoded += is_plain ? std::string(1, each)
                            : fmt::format("%{:02X}", static_cast<unsigned char>(each));
    }
    return encoded;
}

/// Text, a number, a key or a value, or a list of them.
std::string value_text(const json& value) {
    if (value.is_array()) {
        std::string list;
        for (const json& each : value) {
            list += (list.empty() ? "" : " ") + value_text(each);
        }
        return list;
    }
    if (value.is_object()) {
        const auto data = parse_data(value);
        return data ? keys::shown(*data) : value.dump();
    }
    return value.is_string() ? text::without_controls(value.get<std::string>()) : value.dump();
}

std::string cell_of(const json& row, const std::string& column) {
    const json& value = member_of(row, column);
    const bool is_over = column == "last_error" && member_of(row, "is_linked") == true;
    if (value.is_null() || is_over) { // an error of the time before the link
        return "-";
    }
    return value_text(value);
}

void print_sentences(shell& in, const json& told) {
    const std::string answer = text_of(told, "answer");
    std::string sentences = answer;
    for (const json& each : member_of(told, "reasons")) {
        const std::string reason = each.is_string() ? each.get<std::string>() : each.dump();
        sentences += answer.ends_with(reason) ? "" : "\n" + reason; // it names the first one
    }
    in.print(answer::named_text{"answer", sentences, {}});
}

void print_rows(shell& in, const std::vector<std::string>& columns, const json& list) {
    answer::table rows{columns, {}};
    for (const json& each : list) {
        std::vector<std::string>& row = rows.rows.emplace_back();
        for (const std::string& column : columns) {
            row.push_back(cell_of(each, column));
        }
    }
    if (!rows.rows.empty()) {
        in.print(rows);
    }
}

/// The server does not know how its user reaches it. Its paths lack the chroot of the shell.
std::string with_servers(std::string command, const shell_settings& chosen) {
    constexpr std::string_view program = "conclave ";
    const std::string servers = chosen.servers().substr(0, chosen.servers().find('/'));
    const bool has_chroot = servers != chosen.servers();
    if (!command.starts_with(program) || (servers == "localhost:2181" && !has_chroot)) {
        return command;
    }
    return command.insert(
        program.size(),
        chosen.ensemble.empty() || has_chroot ? fmt::format("--server '{}' ", servers)
                                              : fmt::format("'@{}' ", chosen.ensemble)
    );
}

/// A server that is nearly idle and delays no request has nothing to add.
void print_load(shell& in, const json& core) {
    constexpr int percent_min = 5;
    const auto is_heavy = [](const json& each) {
        return member_of(each, "core_percent") >= percent_min;
    };
    json heavy = json::array();
    const json& clients = member_of(core, "clients");
    std::copy_if(clients.begin(), clients.end(), std::back_inserter(heavy), is_heavy);
    const json& budgets = member_of(core, "budgets");
    if (member_of(core, "busy_percent") < percent_min && budgets.empty()) {
        return;
    }
    print_sentences(in, core);
    print_rows(in, {"address", "session_id", "prefix", "core_percent", "operations_per_s"}, heavy);
    for (const json& each : heavy) {
        if (const std::string command = text_of(each, "command"); !command.empty()) {
            in.print(answer::done{fmt::format(
                "to halve the rate of {}: {}",
                cell_of(each, "address"),
                text::without_controls(with_servers(command, in.chosen()))
            )});
        }
    }
    print_rows(
        in,
        {"prefix",
         "protocol",
         "read_rate",
         "write_rate",
         "byte_rate",
         "watch_count",
         "watch_limit",
         "delayed_count"},
        budgets
    );
}

// ---- locks ----

bool lacks_address(const json& contender) {
    return member_of(contender, "address").is_null() &&
           member_of(contender, "session_id").is_string();
}

/// A server knows the hosts of its own clients only: the others are asked for theirs.
void add_addresses(shell& in, const std::string& target, json& told) {
    const auto lacks_one = [&told](const char* list) {
        const json& all = member_of(told, list);
        return std::any_of(all.begin(), all.end(), lacks_address);
    };
    if (!lacks_one("holders") && !lacks_one("waiters")) {
        return;
    }
    for (const http_address& each : find_admin_endpoints(in)) {
        const auto other = ask_admin(in, each, target, in.chosen().token_file);
        for (const char* const list : {"holders", "waiters"}) {
            const json& known = other ? member_of(*other, list) : json{};
            for (json& contender : told[list]) {
                const auto same = std::find_if(known.begin(), known.end(), [&](const auto& one) {
                    return member_of(one, "name") == member_of(contender, "name");
                });
                if (lacks_address(contender) && same != known.end()) {
                    contender["address"] = member_of(*same, "address");
                }
            }
        }
    }
}

/// The name that a program gives itself (`lock -id`, and the recipes of most libraries), else that
/// of its node.
std::string identifier_of(const json& contender) {
    const json& data = member_of(contender, "data");
    const std::string given =
        data.is_object() && text_of(data, "encoding") == "utf-8" ? text_of(data, "value") : "";
    return given.empty() ? text_of(contender, "name") : text::printable(given);
}

std::string age_text(const json& contender) {
    constexpr std::int64_t ms_per_second = 1000;
    const json& age = member_of(contender, "age_ms");
    return age.is_number_integer() ? fmt::format("{} s", age.get<std::int64_t>() / ms_per_second)
                                   : "-";
}

void print_lock(shell& in, const json& told) {
    const json& holders = member_of(told, "holders");
    if (!holders.is_array() || holders.empty()) {
        return print_sentences(in, told);
    }
    const bool are_readers = std::all_of(holders.begin(), holders.end(), [](const json& each) {
        return member_of(each, "shares") == true;
    });
    in.print(answer::named_text{
        "answer",
        fmt::format(
            "lock {} is held by {}{}; waiting: {}",
            text_of(told, "path"),
            identifier_of(holders[0]),
            holders.size() == 1
                ? ""
                : fmt::format(
                      " and {} more{}",
                      holders.size() - 1,
                      are_readers ? " readers" : ", because their recipes ignore each other"
                  ),
            member_of(told, "waiters").size()
        ),
        {}});
    // The time includes the wait of a holder. Scripts know the column by its released name.
    const char* const time = in.output().is_terminal() ? "in the queue" : "for";
    answer::table rows{{"who", "host", "state", time, "session", "node"}, {}};
    for (const auto& [list, state] :
         {std::pair{"holders", "holds it"}, std::pair{"waiters", "waits"}}) {
        for (const json& each : member_of(told, list)) {
            rows.rows.push_back(
                {identifier_of(each),
                 cell_of(each, "address"),
                 state,
                 age_text(each),
                 cell_of(each, "session_id"),
                 text_of(each, "name")}
            );
        }
    }
    in.print(rows);
}

// ---- asking ----

outcome<std::string> target_of(const question& asked, const arguments& given) {
    if ((given.count() == 2) != asked.takes_word) {
        return misused(std::string{why_usage});
    }
    const std::string word = asked.takes_word ? given.word(1) : "";
    if (asked.name == "lock" && !word.starts_with('/')) {
        return misused("the path of a lock must begin with /; for a lock of etcd clients, add -kv");
    }
    return std::string{asked.target} + url_text(word);
}

} // namespace

outcome<> why(shell& in, const arguments& given) {
    const auto& questions = all_questions();
    const auto asked = std::find_if(questions.begin(), questions.end(), [&](const question& each) {
        return each.name == given.word(0) + (given.has("kv") ? " -kv" : "");
    });
    if (asked == questions.end()) {
        return misused(std::string{why_usage});
    }
    const auto target = target_of(*asked, given);
    if (!target) {
        return unexpected{target.error()};
    }
    const auto written = given.value("a");
    if (written || !in.chosen().admin.empty()) {
        learn_tenant(in);
    }
    const auto at = written ? parse_admin_endpoint(*written) : find_admin_endpoint(in);
    if (!at) {
        return unexpected{at.error()};
    }
    const std::string token_file = given.value("k").value_or(in.chosen().token_file);
    if (asked->name == "full") {
        return why_full(in, *at, token_file);
    }
    auto told = ask_admin(in, *at, *target, token_file);
    if (!told) {
        return unexpected{told.error()};
    }
    const bool is_lock = asked->name == "lock";
    if (is_lock && !written) {
        add_addresses(in, *target, *told);
    }
    if (in.output().chosen_look() == look::json) {
        in.print(answer::document{told->dump(-1, ' ', false, json::error_handler_t::replace)});
    } else if (is_lock) {
        print_lock(in, *told);
    } else {
        print_sentences(in, *told);
        print_rows(in, asked->columns, member_of(*told, asked->list));
        print_rows(
            in, {"method", "key", "total_ms", "error", "address"}, member_of(*told, "etcd_calls")
        );
        print_load(in, member_of(*told, "core"));
    }
    return {};
}

} // namespace conclave::shell::commands
