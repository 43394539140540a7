#include "client/shell/command.hpp"

#include "client/shell/manual.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::shell {

namespace {

/// Names that users bring along from other shells.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> other_names{{
    {"exit", "quit"},
    {"\\q", "quit"},
    {"?", "help"},
    {"cat", "get"},
}};

const command* find_exactly(std::string_view name) {
    const std::span<const command> table = all_commands();
    const auto found =
        std::ranges::find_if(table, [&](const command& each) { return each.name == name; });
    return found == table.end() ? nullptr : &*found;
}

} // namespace

std::span<const command> all_commands() {
    static const std::vector<command> by_name = [] {
        std::vector<command> all;
        for (const manual_section& section : manual()) {
            for (const manual_page& page : section.pages) {
                all.push_back(page.what);
            }
        }
        std::ranges::sort(all, {}, &command::name);
        return all;
    }();
    return by_name;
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
    const std::span<const command> table = all_commands();
    const auto found = std::ranges::find_if(table, [&](const command& each) {
        return text::lower_case(each.name) == lower;
    });
    return found == table.end() ? nullptr : &*found;
}

command as_called(command of, const std::vector<std::string>& words) {
    const auto given = parse_leading_arguments(of.options, words);
    if (given && given->has("kv")) {
        of.needs_server = false;
        of.path_count = 0;
    } else if (const auto all = parse_arguments(option_rules(of, false), words);
               of.name.ends_with("quota") && all && all->has("kv")) {
        of.path_count = 0; // the budget of keys is in a node, so it needs the server
    }
    return of;
}

std::string option_rules(const command& of, bool only_zkcli) {
    const bool is_all = only_zkcli || of.own_options.empty();
    return is_all ? of.options : fmt::format("{} {}", of.options, of.own_options);
}

std::string zkcli_usage_line(const command& of) {
    return of.zkcli_usage.empty() ? std::string{of.name}
                                  : fmt::format("{} {}", of.name, of.zkcli_usage);
}

std::string zkcli_help() {
    std::string text =
        "ZooKeeper -server host:port -client-configuration properties-file cmd args\n";
    for (const command& each : all_commands()) {
        if (each.is_in_zkcli) {
            text += fmt::format("\t{} {}\n", each.name, each.zkcli_usage);
        }
    }
    return text;
}

} // namespace conclave::shell
