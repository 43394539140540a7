#include "server/configuration/shell_habits.hpp"

#include "server/configuration/java_regex.hpp"

namespace conclave::configuration {

std::vector<std::string_view> shell_habits(std::string_view value, bool secret) {
    // A quote inside, as in `/srv/bob's` or `CN="Example, Inc."`, is meant as itself.
    static const java_regex quotes{R"(^["'“”‘’]|^[^"]*"$|^[^']*'$)"};
    static const java_regex variable{R"(\$[A-Za-z_{(]|%[A-Za-z_]\w*%|`[^`]*`)"};
    static const java_regex only_variable{R"(^\$([A-Za-z_]\w*|\{[^}]*\})$)"};
    static const java_regex comment{"[ \t]#"};
    static const java_regex no_break_space{"^\u00a0|\u00a0$"};
    std::vector<std::string_view> found;
    const auto add_if = [&](const java_regex& habit, std::string_view advice) {
        if (!habit.search(value).empty()) {
            found.push_back(advice);
        }
    };
    add_if(quotes, "quotes are part of the value; write it without them");
    add_if(secret ? only_variable : variable, "variables are not expanded; write the value itself");
    add_if(comment, "a comment needs a line of its own; after a value, # is part of the value");
    add_if(no_break_space, "a no-break space (U+00A0) is part of the value; delete it");
    return found;
}

std::string shell_hint(std::string_view value) {
    std::string hint;
    for (const std::string_view each : shell_habits(value, false)) {
        hint += "; ";
        hint += each;
    }
    return hint;
}

} // namespace conclave::configuration
