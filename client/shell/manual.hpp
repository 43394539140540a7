/// The help texts of the commands: the list of `help`, and a page for each command.
#pragma once

#include "client/shell/command.hpp"
#include "client/shell/style.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {

struct manual_option {
    std::string_view name; ///< with its dash and its value: "-v VERSION"
    std::string_view meaning;
    bool is_in_zkcli = true; ///< if its command is
};

struct manual_page {
    command what;
    std::string_view usage;                 ///< follows the name
    std::string_view summary;               ///< one line, without a full stop
    std::vector<std::string_view> examples; ///< whole command lines
    std::vector<manual_option> options = {};
    std::string_view details = {};           ///< whole sentences
    std::vector<manual_option> actions = {}; ///< of a command that has several
};

/// Commands that belong together.
struct manual_section {
    std::string_view title;
    std::vector<manual_page> pages;
};

[[nodiscard]] std::span<const manual_section> manual();

/// The page of the command with exactly this name; null if there is none.
[[nodiscard]] const manual_page* find_page(std::string_view name);

/// "create [-p] [-s] PATH [DATA] [ACL]"
[[nodiscard]] std::string usage_line(const manual_page& of);

/// All commands below the titles of their sections.
[[nodiscard]] std::string command_list(const style& with);

/// The whole page: usage, what the command does, options, examples. Always in this order and with
/// the same headings, because the manual pages of the packages are made from it.
[[nodiscard]] std::string page_text(const manual_page& of, const style& with);

/// Options and their meanings in two columns, indented by two spaces.
[[nodiscard]] std::string
option_list(const std::vector<std::pair<std::string, std::string>>& options);

} // namespace conclave::shell
