#include "client/shell/keys/command.hpp"

#include "client/shell/command.hpp"
#include "client/shell/keys/actions.hpp"

#include <conclave/identity.hpp>
#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <limits>

namespace conclave::shell::keys {

namespace {

/// The rules for the options of all actions. They have two dashes, as those of etcdctl.
std::string_view key_options() {
    return find_command("kv", false)->options;
}

struct action {
    std::string_view name;
    std::string_view operands;
    std::string_view allowed; ///< options, as the usage line shows them
    outcome<> (*run)(shell&, gateway&, const action_request&);
};

constexpr action all_actions[] = {
    {"get",
     "KEY",
     " [--prefix] [--keys-only|--count-only|--raw] [--rev REVISION] [--limit COUNT]",
     get},
    {"put", "KEY VALUE", " [--lease ID] [--file FILE]", put},
    {"del", "KEY", " [--prefix]", remove},
    {"watch", "KEY", " [--prefix] [--rev REVISION] [--limit COUNT]", watch},
    {"history", "KEY", " [--limit COUNT]", history},
    {"undo", "KEY", " [--prefix] --to-revision REVISION [--dry-run] [--yes]", undo},
    {"compact", "", " [--rev REVISION]", compact},
    {"lease list", "", "", list_leases},
    {"lease grant", "SECONDS", "", grant_lease},
    {"lease show", "ID", "", show_lease},
    {"lease renew", "ID", "", renew_lease},
    {"lease revoke", "ID", "", revoke_lease},
};

/// Removes the name of the action from the words, of which there is at least one.
outcome<const action*> take_action(std::vector<std::string>& words) {
    std::string name = text::lower_case(words.front());
    words.erase(words.begin());
    if (name == "lease") {
        name += words.empty() ? " list" : ' ' + text::lower_case(words.front());
        words.erase(words.begin(), words.begin() + (words.empty() ? 0 : 1));
    }
    std::vector<std::string> names;
    for (const action& each : all_actions) {
        if (each.name == name) {
            return &each;
        }
        names.emplace_back(each.name);
    }
    const std::string hint = text::suggestion(name, names);
    return misused(fmt::format(
        "kv has no action {}{}",
        text::printable(name),
        hint.empty() ? fmt::format("; its actions are {}", fmt::join(names, ", ")) : hint
    ));
}

outcome<bytes> read_value(const std::string& name) {
    constexpr std::size_t size_max = std::size_t{64} << 20U;
    std::ifstream file;
    if (name != "-") {
        file.open(name, std::ios::binary);
    }
    std::istream& from = name == "-" ? std::cin : file;
    bytes value;
    for (char piece[4096]; from && value.size() <= size_max;) {
        from.read(piece, sizeof piece);
        value.append(piece, static_cast<std::size_t>(from.gcount()));
    }
    if (!from.eof()) {
        return failed_because(fmt::format(
            "cannot read {}: {}", name, from ? "it is too large for a value" : std::strerror(errno)
        ));
    }
    return value;
}

outcome<>
take_number(std::int64_t& to, std::string_view name, const std::optional<std::string>& word) {
    const auto number = word ? text::to_number<std::int64_t>(*word) : std::nullopt;
    if (word && number.value_or(0) < 1) {
        return misused(fmt::format("{} must be a whole number, 1 or more", name));
    }
    to = number.value_or(0);
    return {};
}

/// Checks that the options and the number of operands are those of the action.
outcome<>
check_form(const action& chosen, const arguments& given, const std::vector<std::string>& operands) {
    for (const std::string_view rule : text::split(key_options(), ' ')) {
        const std::string_view name = rule.substr(0, rule.find(':'));
        if (given.has(name) && !chosen.allowed.contains(fmt::format("-{}", name))) {
            return misused(fmt::format("kv {} has no option -{}", chosen.name, name));
        }
    }
    const std::size_t wanted = chosen.operands.empty() ? 0
                                                       : text::split(chosen.operands, ' ').size() -
                                                             (given.has("-file") ? 1 : 0);
    if (operands.size() > wanted) {
        return misused(fmt::format(
            "unexpected argument \"{}\"; put text with spaces in quotes",
            text::printable(operands[wanted])
        ));
    }
    if (operands.size() < wanted) {
        return misused(fmt::format("kv {}: an argument is missing", chosen.name));
    }
    // An unset variable in a script must not delete all keys.
    const bool may_be_empty = given.has("-prefix") && chosen.name != "del" && chosen.name != "undo";
    if (wanted > 0 && operands.front().empty() && !may_be_empty) {
        return misused(fmt::format("kv {}: the argument must not be empty", chosen.name));
    }
    return {};
}

outcome<action_request>
request_of(const action& chosen, const arguments& given, const std::vector<std::string>& operands) {
    action_request made;
    const bool is_undo = chosen.name == "undo";
    const std::string first = operands.empty() ? "" : operands.front();
    for (const outcome<>& each :
         {check_form(chosen, given, operands),
          take_number(
              made.revision,
              is_undo ? "--to-revision" : "--rev",
              given.value(is_undo ? "-to-revision" : "-rev")
          ),
          take_number(made.limit, "--limit", given.value("-limit")),
          take_number(
              made.ttl_s,
              "SECONDS",
              chosen.operands == "SECONDS" ? std::optional{first} : std::nullopt
          )}) {
        if (!each) {
            return misused(fmt::format(
                "{}\nusage: kv {}{} {}",
                each.error().text,
                chosen.name,
                chosen.allowed,
                chosen.operands
            ));
        }
    }
    const auto lease =
        parse_lease(chosen.operands == "ID" ? first : given.value("-lease").value_or("0"));
    if (!lease) {
        return unexpected{lease.error()};
    }
    const auto file = given.value("-file");
    auto value =
        file ? read_value(*file) : outcome<bytes>{operands.size() > 1 ? operands[1] : bytes{}};
    if (!value) {
        return unexpected{value.error()};
    }
    made.key = first;
    made.value = *std::move(value);
    made.lease = *lease;
    made.is_prefix = given.has("-prefix");
    made.omits_values = given.has("-keys-only");
    made.only_counts = given.has("-count-only");
    made.is_raw = given.has("-raw");
    made.is_dry_run = given.has("-dry-run");
    made.is_confirmed = given.has("-yes");
    return made;
}

// ---- completion ----

/// Reads pages of keys for a second at most. Each page begins after the last folder, whose other
/// keys add nothing.
std::vector<std::string> matching_keys(gateway& server, const std::string& typed) {
    constexpr std::size_t page_length = 200;
    constexpr std::chrono::seconds limit{1};
    server.set_limits(limit, clock::now() + limit);
    json request = range_of(typed, true);
    request["keys_only"] = true;
    request["limit"] = page_length;
    std::vector<std::string> found;
    for (;;) {
        const auto page = server.call("kv/range", request);
        if (!page) {
            return {}; // a part of the keys would be completed wrongly
        }
        for (const json& each : member_of(*page, "kvs")) {
            const bytes key = record_of(each).key;
            const std::size_t slash = key.find('/', typed.size());
            const bytes name = slash == bytes::npos ? key : key.substr(0, slash + 1);
            request["key"] = slash == bytes::npos ? base64(key + '\0')
                                                  : text_of(range_of(name, true), "range_end");
            if (shown(name) == name && (found.empty() || found.back() != name)) {
                found.push_back(name);
            }
        }
        if (member_of(*page, "more") != true) {
            return found;
        }
    }
}

/// The next words in the names of the actions that begin with `before` and `typed`.
std::vector<std::string> matching_actions(const std::string& before, const std::string& typed) {
    std::vector<std::string> found;
    for (const action& each : all_actions) {
        if (each.name.starts_with(before + typed)) {
            found.emplace_back(text::split(each.name.substr(before.size()), ' ').front());
        }
    }
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
}

} // namespace

outcome<> run(shell& in, const arguments& given) {
    std::vector<std::string> words = given.words();
    const auto chosen = take_action(words);
    if (!chosen) {
        return unexpected{chosen.error()};
    }
    const auto asked = request_of(**chosen, given, words);
    if (!asked) {
        return unexpected{asked.error()};
    }
    auto server = gateway::find(in);
    if (!server) {
        return unexpected{server.error()};
    }
    return (*chosen)->run(in, *server, *asked);
}

std::vector<std::string>
next_words(shell& in, const std::vector<std::string>& words, const std::string& typed) {
    const auto given = parse_arguments(key_options(), words);
    if (!given || given->count() > 1) {
        return {};
    }
    if (given->count() == 0 || given->word(0) == "lease") {
        return matching_actions(given->count() == 0 ? "" : "lease ", typed);
    }
    auto server = gateway::find(in);
    return server ? matching_keys(*server, typed) : std::vector<std::string>{};
}

} // namespace conclave::shell::keys
