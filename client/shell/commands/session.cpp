/// The session, the shell itself.
#include "client/shell/arguments.hpp"
#include "client/shell/command.hpp"
#include "client/shell/completion.hpp"
#include "client/shell/manual.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/version.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::shell::commands {

outcome<> close(shell& in, const arguments&) {
    in.close();
    return {};
}

outcome<> connect(shell& in, const arguments& given) {
    const std::string servers = given.count() > 0 ? given.word(0) : in.chosen().servers();
    in.close();
    return in.connect(servers);
}

outcome<> history(shell& in, const arguments&) {
    constexpr std::size_t shown = 11;
    const std::vector<std::string>& lines = in.history();
    std::string text;
    for (std::size_t at = lines.size() - std::min(lines.size(), shown); at < lines.size(); ++at) {
        text += fmt::format("{} - {}\n", at, lines[at]);
    }
    text.erase(text.find_last_not_of('\n') + 1);
    in.print(answer::done{text});
    return {};
}

outcome<> redo(shell& in, const arguments& given) {
    constexpr std::int64_t number_max = 1'000'000;
    const auto number = text::parse_integer(given.word(0), 0, number_max);
    if (!number || static_cast<std::size_t>(*number) + 1 >= in.history().size()) {
        return misused("Command index out of range");
    }
    return in.redo(static_cast<std::size_t>(*number));
}

outcome<> quit(shell& in, const arguments&) {
    in.quit();
    return {};
}

outcome<> version(shell& in, const arguments&) {
    const std::string text = in.is_zkcli() ? zkcli_version_text : version_text;
    in.print(answer::named_text{"version", text, std::nullopt});
    return {};
}

outcome<> help(shell& in, const arguments& given) {
    if (given.count() > 0) {
        const command* const of = find_command(given.word(0), false);
        const manual_page* const page = of == nullptr ? nullptr : find_page(of->name);
        if (page == nullptr) {
            return misused(fmt::format(
                "there is no command {}{}",
                given.word(0),
                text::suggestion(given.word(0), command_names(false))
            ));
        }
        in.print(answer::named_text{"help", page_text(*page, in.output().on().colours), {}});
        return {};
    }
    if (in.output().chosen_look() == look::json) {
        std::vector<std::vector<std::string>> rows;
        for (const manual_section& section : manual()) {
            for (const manual_page& page : section.pages) {
                rows.push_back({std::string{page.what.name}, std::string{page.summary}});
            }
        }
        in.print(answer::table{{"command", "what it does"}, std::move(rows)});
        return {};
    }
    const std::string list = command_list(in.output().on().colours);
    in.print(answer::done{list + "\nhelp COMMAND explains one of them, and so does COMMAND --help."}
    );
    return {};
}

outcome<> change_node(shell& in, const arguments& given) {
    const std::string path = given.count() == 0 ? "/" : given.word(0);
    const auto found = in.server().ask(client::operation::exists{path});
    if (!found || !*found) {
        return failed_with(found ? make_error_code(errc::no_node) : found.error(), path);
    }
    in.go_to(path);
    return {};
}

outcome<> print_node(shell& in, const arguments&) {
    in.print(answer::found_path{in.here()});
    return {};
}

} // namespace conclave::shell::commands
