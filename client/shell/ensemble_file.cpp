#include "client/shell/ensemble_file.hpp"

#include "client/shell/text_input.hpp"
#include "common/authority/profile.hpp"

#include <conclave/text.hpp>

#include <CLI/Config.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sstream>

namespace conclave::shell {

namespace {

/// CLI11 would also cut a password at its #.
std::string_view without_comment(std::string_view line) {
    if (line.starts_with('[')) {
        return line.substr(0, std::min(line.find(']'), line.size() - 1) + 1);
    }
    if (line.starts_with('#') || line.starts_with(';')) {
        return {};
    }
    const std::string_view value = text::trim(line.substr(line.find('=') + 1));
    const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
    const std::size_t quote_end = is_quoted ? line.find(value[0], line.find(value[0]) + 1) : 0;
    return line.substr(0, std::min(line.find(" #", quote_end), line.find("\t#", quote_end)));
}

/// CLI11 takes any line for a flag, and would give lines without a section to [default].
outcome<std::string> checked_lines(std::string_view text, const std::string& file_name) {
    std::string kept;
    std::size_t number = 0;
    for (const std::string_view written : text::split(text, '\n')) {
        ++number;
        const std::string_view line = without_comment(written);
        if (line.starts_with('[') && line.ends_with(']') && line.size() > 2) {
            kept += fmt::format("[{}]\n", text::trim(line.substr(1, line.size() - 2)));
        } else if (!kept.empty() && line.find('=') < line.find(':')) {
            kept += fmt::format("{}\n", line);
        } else if (!line.empty()) {
            return misused(fmt::format(
                "{}:{}: expected a section such as [prod], or after one a line such as servers = "
                "zk1:2181",
                file_name,
                number
            ));
        }
    }
    return kept;
}

} // namespace

const named_ensemble* ensemble_file::find(std::string_view name) const {
    const auto found = std::find_if(ensembles.begin(), ensembles.end(), [&](const auto& each) {
        return each.name == name;
    });
    return found == ensembles.end() ? nullptr : &*found;
}

outcome<ensemble_file>
parse_ensembles(std::string_view text, const std::string& file_name, const std::string& home) {
    constexpr char never = '\n';
    CLI::ConfigBase syntax;
    syntax.comment(never)->arrayBounds(never, never)->arrayDelimiter(never)->parentSeparator(never);
    const auto checked = checked_lines(text, file_name);
    if (!checked) {
        return unexpected{checked.error()};
    }
    std::istringstream lines{*checked};
    ensemble_file file{file_name, {}};
    for (const CLI::ConfigItem& item : syntax.from_config(lines)) {
        const std::string name{item.parents.empty() ? default_ensemble : item.parents.front()};
        auto section = std::ranges::find(file.ensembles, name, &named_ensemble::name);
        if (section == file.ensembles.end()) {
            section = file.ensembles.insert(section, {name, {}});
        }
        const std::string key = item.name == "servers" ? "server" : item.name;
        for (const std::string& value : item.inputs) {
            if (key != "auth" &&
                std::ranges::count(section->settings, key, &ensemble_setting::key) != 0) {
                return misused(fmt::format(
                    "{}, section [{}]: {} is set twice; keep one", file_name, name, item.name
                ));
            }
            section->settings.push_back(
                {key, value.starts_with("~/") ? home + value.substr(1) : value}
            );
        }
    }
    return file;
}

std::string environment_variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? std::string{} : std::string{value};
}

std::string usual_ensemble_file() {
    return authority::profile_file();
}

outcome<ensemble_file> read_usual_ensembles() {
    const std::string name = usual_ensemble_file();
    std::error_code failed;
    if (name.empty() || !std::filesystem::exists(name, failed)) {
        return ensemble_file{name, {}};
    }
    const auto text = read_settings_file(name);
    return text ? parse_ensembles(*text, name, environment_variable("HOME"))
                : outcome<ensemble_file>{misused(text.error().text)};
}

} // namespace conclave::shell
