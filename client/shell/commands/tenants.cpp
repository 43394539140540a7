#include "client/shell/commands/tenants.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/cert/command.hpp"
#include "client/shell/commands/maintenance.hpp"
#include "client/shell/commands/sizes.hpp"
#include "client/shell/confirmation.hpp"
#include "client/shell/keys/records.hpp"
#include "client/shell/shell.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <ranges>

namespace conclave::shell::commands {

namespace {

using limit_unit = tenant_limit_facts::unit;

std::string option_of(const tenant_limit_facts& limit) {
    return fmt::format("-{}", limit.option);
}

outcome<json> ask_about_tenants(
    shell& in, std::string_view method, const std::string& name = {}, const std::string& body = {}
) {
    const auto at = find_admin_endpoint(in);
    if (!at) {
        return unexpected{at.error()};
    }
    const std::string target = name.empty() ? "/v1/tenants" : "/v1/tenants/" + name;
    return ask_admin(in, *at, target, in.chosen().token_file, method, body);
}

// ---- the list ----

std::string limit_text(const tenant_limit_facts& of, std::int64_t value) {
    constexpr std::int64_t second = 1000;
    if (of.counts == limit_unit::time) {
        return value % second == 0 ? fmt::format("{}s", value / second)
                                   : fmt::format("{}ms", value);
    }
    return of.counts == limit_unit::size ? binary_size_text(value) : std::to_string(value);
}

std::vector<std::string> tenant_line(const json& of) {
    std::vector<std::string> limits;
    for (const tenant_limit_facts& each : tenant_limit_list) {
        const json& value = member_of(member_of(of, "limits"), std::string{each.field}.c_str());
        if (value.is_number_integer() &&
            (each.which == tenant_limit::size || value.get<std::int64_t>() != each.usual)) {
            limits.push_back(
                fmt::format("{}={}", each.option, limit_text(each, value.get<std::int64_t>()))
            );
        }
    }
    const auto count = [&](const char* name) {
        return member_of(of, name).dump();
    };
    return {
        text::without_controls(text_of(of, "name")),
        binary_size_text(of.value("bytes", std::int64_t{0})) +
            (member_of(of, "has_space_alarm") == true ? " (NOSPACE)" : ""),
        count("znode_count"),
        count("key_count"),
        count("session_count"),
        count("connection_count"),
        count("watch_count"),
        fmt::format("{}", fmt::join(limits, " "))};
}

outcome<> list_tenants(shell& in) {
    const auto told = ask_about_tenants(in, "GET");
    if (!told) {
        return unexpected{told.error()};
    }
    if (in.output().chosen_look() == look::json) {
        in.print(answer::document{told->dump()});
        return {};
    }
    answer::table all{
        {"name", "bytes", "znodes", "keys", "sessions", "connections", "watches", "limits"}, {}};
    std::ranges::transform(member_of(*told, "tenants"), std::back_inserter(all.rows), tenant_line);
    in.print(all);
    if (const json& count = member_of(*told, "deleting_count"); count != 0) {
        in.output().remark(
            fmt::format("deleted tenants whose space is still being freed: {}", count.dump())
        );
    }
    return {};
}

// ---- changes ----

outcome<> change_limits(shell& in, const arguments& given, bool is_new) {
    const std::string& name = given.word(1);
    json limits = json::object();
    for (const tenant_limit_facts& each : tenant_limit_list) {
        if (const auto written = given.value(option_of(each))) {
            const auto value = parse_tenant_limit(each, *written);
            if (!value) {
                return unexpected{value.error()};
            }
            limits[std::string{each.field}] = *value ? json(**value) : json(nullptr);
        }
    }
    if (!is_new && limits.empty()) {
        return misused("tenant set needs a limit, such as --bytes 4G");
    }
    const auto told = ask_about_tenants(in, is_new ? "POST" : "PUT", name, limits.dump());
    if (!told) {
        return unexpected{told.error()};
    }
    keys::print_result(
        in, *told, fmt::format("{} tenant {}", is_new ? "created" : "changed the limits of", name)
    );
    return {};
}

outcome<> delete_tenant(shell& in, const arguments& given) {
    const std::string& name = given.word(1);
    const std::string consequence =
        fmt::format("this removes all znodes and keys of the tenant {}", name);
    if (auto confirmed = given.has("-yes") ? outcome<>{} : confirm(in, consequence, name);
        !confirmed) {
        return confirmed;
    }
    // First, or a later tenant of that name would admit the holders after an interruption.
    if (auto revoked = cert::revoke_all_of_tenant(in, name); !revoked) {
        return revoked;
    }
    const auto told = ask_about_tenants(in, "DELETE", name);
    if (!told) {
        return unexpected{told.error()};
    }
    keys::print_result(
        in, *told, fmt::format("deleted tenant {}; its space is freed in the background", name)
    );
    return {};
}

constexpr std::array<std::string_view, 6> load_options{
    "-snapshot-only", "-replace", "-dry-run", "-to-time", "-to-zxid", "-from"};

outcome<> load_tenant(shell& in, const arguments& given) {
    std::vector<std::string> words;
    for (const std::string_view each : load_options) {
        if (given.has(each)) {
            words.push_back(fmt::format("-{}", each));
            each.starts_with("-to-") || each == "-from" ? words.push_back(given.value(each).value())
                                                        : void();
        }
    }
    if (auto added = add_admin_options(in, words, true); !added) {
        return added;
    }
    words.append_range(given.words() | std::views::drop(1));
    return run_server_program(in, "load", words);
}

outcome<> check_tenant_words(const arguments& given) {
    constexpr std::array<std::string_view, 5> actions{"create", "set", "list", "load", "delete"};
    const std::string& action = given.word(0);
    if (!std::ranges::contains(actions, action)) {
        const std::string hint = text::suggestion(action, actions);
        return misused(fmt::format(
            "there is no action {}{}",
            text::printable(action),
            hint.empty() ? "; use create, set, list, load or delete" : hint
        ));
    }
    if (action == "load" && given.count() < 3) {
        return misused("tenant load takes a name, and the files to load");
    }
    const auto is_for_load = [&](std::string_view option) {
        return given.has(option);
    };
    if (action != "load" && std::ranges::any_of(load_options, is_for_load)) {
        return misused(fmt::format("tenant {} takes no options of tenant load", action));
    }
    if (action != "load" && given.count() != (action == "list" ? 1U : 2U)) {
        return misused(fmt::format("tenant {} takes {} name", action, action == "list" ? "no" : "a")
        );
    }
    const auto is_given = [&](const tenant_limit_facts& each) {
        return given.has(option_of(each));
    };
    if (action != "create" && action != "set" && std::ranges::any_of(tenant_limit_list, is_given)) {
        return misused(fmt::format("tenant {} takes no limits", action));
    }
    const auto objection = action == "list" || action == "load"
                               ? std::nullopt
                               : objection_to_tenant_name(given.word(1));
    return objection ? outcome<>{misused(*objection)} : outcome<>{};
}

} // namespace

outcome<std::optional<std::int64_t>>
parse_tenant_limit(const tenant_limit_facts& of, std::string written) {
    if (written == "default") {
        return std::optional<std::int64_t>{};
    }
    const std::map<std::string, std::uint64_t> times{
        {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    const std::string typed = written;
    try { // these replace the text with its plain number
        if (of.counts == limit_unit::size) {
            CLI::AsSizeValue{false}(written);
        } else if (of.counts == limit_unit::time && written != "0") {
            CLI::AsNumberWithUnit{times, CLI::AsNumberWithUnit::UNIT_REQUIRED}(written);
        }
    } catch (const CLI::ValidationError&) {
        written.clear();
    }
    const auto value = text::parse_integer(written, of.lowest, of.highest);
    if (!value) {
        constexpr std::array examples{"500", "512M or 2G", "500ms, 30s or 1h"};
        return misused(fmt::format(
            "--{} \"{}\": expected a whole number such as {}, from {} to {}; or the word default",
            of.option,
            text::printable(typed),
            examples.at(static_cast<std::size_t>(of.counts)),
            limit_text(of, of.lowest),
            limit_text(of, of.highest)
        ));
    }
    return std::optional{*value};
}

outcome<> tenant(shell& in, const arguments& given) {
    if (auto checked = check_tenant_words(given); !checked) {
        return checked;
    }
    if (!in.chosen().tenant.empty()) {
        return misused("the command tenant is about the whole cluster: omit --tenant");
    }
    const std::string& action = given.word(0);
    if (action == "list") {
        return list_tenants(in);
    }
    if (action == "load") {
        return load_tenant(in, given);
    }
    return action == "delete" ? delete_tenant(in, given)
                              : change_limits(in, given, action == "create");
}

outcome<> require_tenant(shell& in, const std::string& name) {
    const auto told = ask_about_tenants(in, "GET");
    if (!told) {
        return unexpected{told.error()};
    }
    const auto is_named = [&](const json& each) {
        return text_of(each, "name") == name;
    };
    if (std::ranges::none_of(member_of(*told, "tenants"), is_named)) {
        return failed_as(
            exit_code::no_node,
            fmt::format("there is no tenant {0}: run conclave tenant create {0}", name)
        );
    }
    return {};
}

} // namespace conclave::shell::commands
