#include "client/shell/confirmation.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <iostream>
#include <unistd.h>

namespace conclave::shell {

outcome<> confirm(shell& in, std::string_view consequence, std::string_view word) {
    if (::isatty(STDIN_FILENO) == 0) {
        return misused(fmt::format("{}: add --yes to confirm that", consequence));
    }
    in.output().remark(fmt::format("{}. Type {} to confirm:", consequence, word));
    std::string typed;
    std::getline(std::cin, typed);
    std::cin.clear();
    return text::trim(typed) == word ? outcome<>{}
                                     : failed_because("not confirmed, so nothing was changed");
}

} // namespace conclave::shell
