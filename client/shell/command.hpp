/// The commands there are.
#pragma once

#include "client/shell/arguments.hpp"

#include <span>
#include <string>
#include <string_view>

namespace conclave::shell {

class shell;

/// One command: what it takes, and what runs it. `manual.hpp` explains it to users.
struct command {
    std::string_view name;
    std::string_view zkcli_usage; ///< follows the name where zkCli.sh prints it
    std::size_t words_min = 0;
    std::size_t words_max = 0;
    std::size_t path_count = 0; ///< how many words, from the first on, are paths
    outcome<> (*run)(shell&, const arguments&) = nullptr;
    bool is_in_zkcli = true;
    bool needs_server = true;
    /// Without a session it does less, but something.
    bool uses_session = false;
    /// Its words are another command and its arguments: options end at the first word.
    bool runs_others = false;
    /// Its words are for `conclaved`, which parses them.
    bool is_passed_on = false;
    /// Its answer may need a pager.
    bool is_long = false;
    /// Without a path, it is about the node that the shell is at.
    bool path_is_optional = false;
    std::string options = {};     ///< rules for `parse_arguments`, made from its page
    std::string own_options = {}; ///< further rules, which zkCli.sh does not have
};

inline constexpr std::size_t any_number_of_words = static_cast<std::size_t>(-1);

/// All commands, by name.
[[nodiscard]] std::span<const command> all_commands();

/// The command of this name; nothing if there is none, or not in zkCli.sh and `only_zkcli`. Unless
/// `only_zkcli`, case does not matter, and other shells' names are known: exit, \q, ?, cat.
[[nodiscard]] const command* find_command(std::string_view name, bool only_zkcli);

/// The command as these words call it: with -kv it works on keys, without a session and without
/// paths.
[[nodiscard]] command as_called(command of, const std::vector<std::string>& words);

/// The rules of all its options.
[[nodiscard]] std::string option_rules(const command& of, bool only_zkcli);

/// Name and usage on one line, as zkCli.sh prints them.
[[nodiscard]] std::string zkcli_usage_line(const command& of);

/// The list that zkCli.sh prints when it does not know a command.
[[nodiscard]] std::string zkcli_help();

} // namespace conclave::shell
