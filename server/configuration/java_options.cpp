#include "server/configuration/java_options.hpp"

#include "server/configuration/data_directory.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::configuration {

namespace {

constexpr std::string_view white_space = " \t\r\n\f\v";

bool is_line_end(char each) {
    return each == '\n' || each == '\r';
}

/// Removes the text that a backslash escapes from `rest`, and returns what it stands for.
std::string take_escape(std::string_view& rest) {
    if (rest.empty() || is_line_end(rest.front())) {
        rest.remove_prefix(std::min(rest.find_first_not_of(white_space), rest.size()));
        return {};
    }
    const char escaped = rest.front();
    rest.remove_prefix(1);
    const std::size_t letter = std::string_view{"nrtf"}.find(escaped);
    return {letter == std::string_view::npos ? escaped : "\n\r\t\f"[letter]};
}

/// Only an argument file has comments and escapes, and there the end of a line closes a quote.
std::vector<std::string> split_options(std::string_view rest, bool is_argument_file) {
    std::vector<std::string> words;
    std::string word;
    std::size_t size_at_last_quote = 0;
    char quote = 0;
    while (!rest.empty()) {
        const char each = rest.front();
        rest.remove_prefix(1);
        if (quote == 0 ? white_space.find(each) != std::string_view::npos
                       : is_argument_file && is_line_end(each)) {
            words.push_back(std::exchange(word, {}));
            size_at_last_quote = 0;
            quote = 0;
        } else if (quote == 0 ? each == '"' || each == '\'' : each == quote) {
            quote = quote == 0 ? each : '\0';
            size_at_last_quote = word.size();
        } else if (is_argument_file && quote == 0 && each == '#') {
            // Java also discards the unquoted text that touches the comment.
            word.resize(size_at_last_quote);
            rest.remove_prefix(std::min(rest.find_first_of("\r\n"), rest.size()));
            rest.remove_prefix(std::min(rest.find_first_not_of(white_space), rest.size()));
        } else if (is_argument_file && quote != 0 && each == '\\') {
            word += take_escape(rest);
        } else {
            word += each;
        }
    }
    words.push_back(std::move(word));
    std::erase(words, "");
    return words;
}

} // namespace

std::vector<std::string> split_java_options(std::string_view text) {
    return split_options(text, false);
}

void java_options::add_arguments(std::span<const std::string> arguments) {
    for (const std::string& each : arguments) {
        const bool is_file = expands_argument_files && each.size() > 1 && each.starts_with('@') &&
                             !each.starts_with("@@");
        const std::vector<std::string> expanded =
            is_file ? split_options(content_of(each.substr(1)), true) : std::vector{each};
        expands_argument_files &= std::ranges::count(expanded, "--disable-@files") == 0;
        add_options(expanded);
    }
}

void java_options::add_options(std::span<const std::string> options) {
    constexpr std::string_view prefix = "-XX:VMOptionsFile=";
    for (const std::string& each : options) {
        if (each.starts_with(prefix)) {
            std::ranges::move(
                split_java_options(content_of(each.substr(prefix.size()))),
                std::back_inserter(words)
            );
        } else {
            words.push_back(each);
        }
    }
}

/// A pipe has given its content to Java already, and reading it again could block.
std::string java_options::content_of(const std::string& file) {
    constexpr std::size_t size_max = std::size_t{1} << 20U;
    const std::filesystem::path path = reach(file);
    if (std::error_code ignored; std::filesystem::is_regular_file(path, ignored)) {
        if (auto content = read_file(path, size_max + 1); content && content->size() <= size_max) {
            files.push_back(file);
            return *std::move(content);
        }
    }
    unread_files.push_back(file);
    return {};
}

} // namespace conclave::configuration
