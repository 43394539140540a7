/// How the shell runs a command: from its words to its exit code. `shell.cpp` has the session.
#include "client/shell/command.hpp"
#include "client/shell/completion.hpp"
#include "client/shell/invocation.hpp"
#include "client/shell/manual.hpp"
#include "client/shell/pager.hpp"
#include "client/shell/path_text.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/words.hpp"

#include <conclave/nearest_word.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <exception>

namespace conclave::shell {

namespace {

constexpr std::size_t history_max = 100'000;

outcome<> check_paths(const command& chosen, const arguments& given) {
    // A sequential node is named by its number alone below a path that ends with a slash.
    const std::string suffix = chosen.name == "create" && given.has("s") ? "1" : "";
    for (std::size_t at = 0; at < std::min(chosen.path_count, given.count()); ++at) {
        if (const auto problem = path_problem(given.word(at) + suffix)) {
            return misused(*problem);
        }
    }
    return {};
}

unexpected<failure> unknown_command(std::string_view name, bool is_zkcli) {
    std::string text;
    if (is_zkcli) {
        text = fmt::format("{}Command not found: Command not found {}", zkcli_help(), name);
    } else {
        const std::string hint = text::suggestion(name, command_names(false));
        text = fmt::format(
            "there is no command {}{}",
            name,
            hint.empty() ? "; use help to list the commands" : hint
        );
    }
    return failed_as(exit_code::unknown_command, text);
}

std::string usage_of(const command& of) {
    const manual_page* const page = find_page(of.name);
    return "usage: " + (page == nullptr ? std::string{of.name} : usage_line(*page));
}

unexpected<failure> unknown_option(const command& of, const std::string& word) {
    constexpr std::size_t guessed_size_min = 4; // a wrong letter can be meant as any other
    std::string hint;
    if (word.find_first_not_of("-.0123456789") == std::string::npos) {
        hint = "; put -- before words that begin with a dash";
    } else if (word == "-s" || word == "-r") {
        hint =
            fmt::format("; write it before the command to set the option {} of the program", word);
    } else if (word.size() >= guessed_size_min) {
        hint = text::suggestion(word, option_names(of.name));
    }
    return misused(fmt::format("unknown option {}{}\n{}", word, hint, usage_of(of)));
}

/// The number of words of an option that every command has.
std::size_t shared_option_extent(std::string_view word) {
    const bool is_alone = word == "--help" || word == "-h" || word.starts_with("--output=");
    return is_alone ? 1 : word == "-o" || word == "--output" ? 2 : 0;
}

bool asks_for_help(const std::vector<std::string>& shared) {
    return std::any_of(shared.begin(), shared.end(), [](const std::string& word) {
        return word == "--help" || word == "-h";
    });
}

} // namespace

outcome<> shell::run(const std::vector<std::string>& words) {
    if (words.empty()) {
        return misused("No command entered");
    }
    const command* const found = find_command(words.front(), is_zkcli());
    if (found == nullptr) {
        return unknown_command(words.front(), is_zkcli());
    }
    const std::vector<std::string> behind{words.begin() + 1, words.end()};
    if (found->is_passed_on) {
        return run_parsed(*found, arguments{{}, behind});
    }
    return is_zkcli() ? run_command(*found, behind) : run_own(*found, behind);
}

/// With the options that every command has, but not in zkCli.sh: --help, and -o for this one
/// answer.
outcome<> shell::run_own(const command& chosen, std::vector<std::string> words) {
    const foreign_options foreign{option_rules(chosen, false), chosen.runs_others};
    const std::vector<std::string> shared = foreign.take(words, shared_option_extent);
    if (const manual_page* const page = find_page(chosen.name);
        page != nullptr && asks_for_help(shared)) {
        print(answer::named_text{"help", page_text(*page, output_.on().colours), {}});
        return {};
    }
    if (const auto unknown = foreign.first(words)) {
        return unknown_option(chosen, *unknown);
    }
    if (shared.empty()) {
        return run_command(as_called(chosen, words), words);
    }
    const std::string& last = shared.back();
    const std::size_t sign = last.find('=');
    const auto form = parse_look(sign == std::string::npos ? last : last.substr(sign + 1));
    if (!form) {
        return unexpected{form.error()};
    }
    const look before = output_.chosen_look();
    output_.set_look(*form);
    auto ran = run_command(as_called(chosen, words), words);
    output_.set_look(before);
    return ran;
}

outcome<> shell::run_command(const command& chosen, const std::vector<std::string>& words) {
    const auto with_usage = [&](const std::string& text) {
        return misused(is_zkcli() ? text : fmt::format("{}\n{}", text, usage_of(chosen)));
    };
    const std::string rules = option_rules(chosen, is_zkcli());
    auto given =
        chosen.runs_others ? parse_leading_arguments(rules, words) : parse_arguments(rules, words);
    if (!given) {
        return with_usage(given.error().text);
    }
    const arguments taken =
        is_zkcli() ? *std::move(given) : with_whole_paths(chosen, *std::move(given));
    if (taken.count() < chosen.words_min) {
        return is_zkcli() ? misused(zkcli_usage_line(chosen))
                          : with_usage(fmt::format("{}: an argument is missing", chosen.name));
    }
    if (!is_zkcli() && taken.count() > chosen.words_max) {
        return with_usage(fmt::format(
            "unexpected argument \"{}\"; put text with spaces in quotes",
            taken.word(chosen.words_max)
        ));
    }
    if (auto checked = check_paths(chosen, taken); !checked) {
        return checked;
    }
    return run_parsed(chosen, taken);
}

arguments shell::with_whole_paths(const command& chosen, arguments given) const {
    std::vector<std::string> words = given.words();
    if (words.empty() && chosen.path_is_optional) {
        words.push_back(here_);
    }
    // A script that has not used cd means a mistake.
    const bool takes_relative =
        takes_relative_paths_ || chosen_.is_interactive || chosen.name == "cd";
    const bool may_end_in_slash = chosen.name == "create" && given.has("s");
    for (std::size_t at = 0; at < std::min(chosen.path_count, words.size()); ++at) {
        const bool is_whole = words[at].starts_with('/');
        const bool stays = is_whole ? may_end_in_slash : !takes_relative;
        words[at] = stays ? words[at] : whole_path(words[at]);
    }
    given.set_words(std::move(words));
    return given;
}

outcome<> shell::run_parsed(const command& chosen, const arguments& given) {
    if (chosen.needs_server) {
        if (is_zkcli() && !connection_) { // zkCli.sh does not fail
            print(answer::done{"Not connected"});
            return {};
        }
        if (auto connected = must_be_connected(); !connected) {
            return connected;
        }
    }
    const bool is_paged = chosen.is_long && !is_zkcli() && output_.is_terminal() &&
                          output_.chosen_look() == look::text;
    if (is_paged) {
        output_.collect();
    }
    auto ran = run_guarded(chosen, given);
    if (is_paged) {
        const std::string text = output_.take_collected();
        output_.flush();
        if (!show_in_pager(loop_, text)) {
            output_.print_text(text);
        }
    }
    return ran;
}

outcome<> shell::run_guarded(const command& chosen, const arguments& given) {
    try {
        return with_cause(chosen.run(*this, given));
    } catch (const std::exception& broken) { // a defect, but not of the commands that follow
        return failed_because(fmt::format("{} failed: {}", chosen.name, broken.what()));
    }
}

/// A server that rejects an identity closes the connection, so the command itself reports only
/// that.
outcome<> shell::with_cause(outcome<> ran) const {
    if (ran || is_zkcli() || !connection_ || ran.error().error != errc::connection_loss ||
        connection_->lost_reason() != errc::auth_failed) {
        return ran;
    }
    failure why = ran.error();
    why.text = describe_error(connection_->lost_reason());
    return unexpected{std::move(why)};
}

void shell::run_line(const std::string& line) {
    std::vector<std::string> words = split_words(line);
    if (words.empty() || (!is_zkcli() && words.front().starts_with('#'))) {
        return;
    }
    if (!is_zkcli() && words.size() > 1 && words.front() == "conclave") { // pasted from a page
        words.erase(words.begin());
    }
    if (history_.size() < history_max) {
        history_.push_back(line);
    }
    loop_.forget_interrupt();
    if (is_zkcli() && words.front() != "quit") { // which ends with what the command before it gave
        code_ = exit_code::done;
    }
    const bool is_open = !is_zkcli() && has_open_quotation(line);
    const auto ran =
        is_open ? outcome<>{misused("a quote is not closed: nothing was done")} : run(words);
    if (!ran) {
        output_.complain(ran.error());
        note_failure(ran.error().code);
    }
    if (loop_.is_interrupted() && chosen_.is_interactive) {
        output_.remark({}); // ends the line in which the terminal has shown ^C
    }
    output_.flush();
}

void shell::note_failure(exit_code code) {
    if (code_ == exit_code::done) {
        code_ = code;
    }
}

outcome<> shell::redo(std::size_t number) {
    const std::string line = history_[number];
    history_.back() = line;
    const std::vector<std::string> words = split_words(line);
    if (!words.empty() && words.front() == "redo") {
        return misused("No redoing redos");
    }
    return run(words);
}

} // namespace conclave::shell
