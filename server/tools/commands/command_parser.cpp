#include "server/tools/commands/command_parser.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <cstdlib>
#include <memory>
#include <vector>

namespace conclave {

namespace {

constexpr std::size_t line_width = 100;
constexpr std::size_t option_width = 28; ///< of the column with the names

/// Replaces spaces by line ends so that no line is longer than `width`, unless a word is.
std::string wrapped(std::string text, std::size_t width) {
    std::size_t line_begin = 0;
    while (text.size() - line_begin > width) {
        std::size_t at = text.rfind(' ', line_begin + width);
        if (at == std::string::npos || at < line_begin) {
            at = text.find(' ', line_begin + width);
        }
        if (at == std::string::npos) {
            break;
        }
        text[at] = '\n';
        line_begin = at + 1;
    }
    return text;
}

class help_formatter final : public CLI::Formatter {
public:
    explicit help_formatter(std::string usage) : usage_(std::move(usage)) {
        column_width(option_width);
        label("Positionals", "Arguments");
    }

    std::string
    make_help(const CLI::App* app, std::string /*name*/, CLI::AppFormatMode mode) const override {
        return fmt::format(
            "Usage: {} {}\n\n{}\n{}{}\n{}",
            app->get_name(),
            usage_,
            wrapped(app->get_description(), line_width),
            make_positionals(app),
            make_groups(app, mode),
            make_footer(app)
        );
    }

    std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
        std::string name = CLI::Formatter::make_option_name(option, is_positional);
        if (const std::size_t comma = name.find(','); comma != std::string::npos) {
            name.insert(comma + 1, " ");
        }
        return is_positional ? option->get_option_text() : name;
    }

    std::string make_option_desc(const CLI::Option* option) const override {
        return wrapped(option->get_description(), line_width - option_width);
    }

    /// Only the unit: the usage shows which arguments are required.
    std::string make_option_opts(const CLI::Option* option) const override {
        return option->get_option_text().empty() || option->get_positional()
                   ? ""
                   : " " + option->get_option_text();
    }

private:
    std::string usage_;
};

/// An error message for an argument that the command does not have.
std::string unexpected_argument(const CLI::App& command, const std::string& argument) {
    if (!argument.starts_with('-')) {
        return fmt::format("{} is one argument too many", text::printable(argument));
    }
    std::vector<std::string> known;
    for (const CLI::Option* each : command.get_options()) {
        for (const std::string& name : each->get_lnames()) {
            known.push_back("--" + name);
        }
    }
    const std::string given = argument.substr(0, argument.find('='));
    return fmt::format(
        "there is no option {}{}", text::printable(given), text::suggestion(given, known)
    );
}

int refuse(const CLI::App& command, const std::string& sentence) {
    return usage_error(
        sentence.ends_with('?')
            ? sentence
            : fmt::format("{}; {} --help explains the arguments", sentence, command.get_name())
    );
}

} // namespace

int usage_error(std::string_view sentence) {
    fmt::print(stderr, "{}\n", sentence);
    return exit_bad_usage;
}

int failure(std::string_view sentence) {
    fmt::print(stderr, "{}\n", sentence);
    return exit_failed;
}

std::optional<int> parse(CLI::App& command, const std::string& usage, int count, char** values) {
    command.formatter(std::make_shared<help_formatter>(usage));
    command.get_help_ptr()->description("Print this help");
    command.allow_extras(); // they are refused below, with a suggestion
    try {
        command.parse(count - 1, values + 1);
    } catch (const CLI::CallForHelp&) {
        fmt::print("{}", command.help());
        return EXIT_SUCCESS;
    } catch (const CLI::ParseError& problem) {
        const std::vector<std::string> extras = command.remaining();
        return refuse(
            command, extras.empty() ? problem.what() : unexpected_argument(command, extras.front())
        );
    }
    const std::vector<std::string> extras = command.remaining();
    return extras.empty()
               ? std::nullopt
               : std::optional{refuse(command, unexpected_argument(command, extras.front()))};
}

} // namespace conclave
