#include "client/shell/ensemble_file.hpp"

#include "client/shell/text_input.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace conclave::shell {

namespace {

/// The value without its quotes, or without the comment after it.
std::string_view bare_value(std::string_view text) {
    const char first = text.empty() ? '\0' : text.front();
    if (first == '"' || first == '\'') {
        const std::size_t end = text.find(first, 1);
        if (end != std::string_view::npos) {
            return text.substr(1, end - 1);
        }
    }
    for (std::size_t at = text.find('#'); at != std::string_view::npos;
         at = text.find('#', at + 1)) {
        const std::string_view before = without_spaces(text.substr(0, at));
        if (at == 0 || before.size() < at) {
            return before;
        }
    }
    return text;
}

std::string canonical_key(std::string_view written) {
    std::string key = text::lower_case(written);
    std::replace(key.begin(), key.end(), '_', '-');
    return key == "servers" ? "server" : key;
}

class ensemble_parser {
public:
    ensemble_parser(const std::string& file_name, const std::string& home) : home_(home) {
        file_.file_name = file_name;
    }

    outcome<ensemble_file> parse(std::string_view text) {
        for (const std::string_view written : text::split(text, '\n')) {
            const std::string_view line = without_spaces(written);
            ++line_;
            if (line.empty() || line.front() == '#' || line.front() == ';') {
                continue;
            }
            if (auto taken = line.front() == '[' ? begin_ensemble(line) : take_setting(line);
                !taken) {
                return unexpected{taken.error()};
            }
        }
        return std::move(file_);
    }

private:
    [[nodiscard]] outcome<> wrong(std::string_view problem) const {
        return misused(fmt::format("{}:{}: {}", file_.file_name, line_, problem));
    }

    outcome<> begin_ensemble(std::string_view line) {
        const std::size_t end = line.find(']');
        std::string_view name = without_spaces(line.substr(1, std::min(end, line.size()) - 1));
        name.remove_prefix(name.starts_with('@') ? 1 : 0);
        if (end == std::string_view::npos || name.empty()) {
            return wrong("expected the name of an ensemble in brackets: [prod]");
        }
        if (file_.find(name) != nullptr) {
            return wrong(fmt::format("there are two sections [{}]; join them", name));
        }
        file_.ensembles.push_back({std::string{name}, {}});
        return {};
    }

    outcome<> take_setting(std::string_view line) {
        const std::size_t sign = line.find_first_of("=:");
        if (sign == std::string_view::npos) {
            return wrong("expected KEY = VALUE, such as servers = zk1:2181,zk2:2181");
        }
        if (file_.ensembles.empty()) {
            return wrong("this line belongs to no ensemble; put a line such as [prod] before it");
        }
        std::string key = canonical_key(without_spaces(line.substr(0, sign)));
        std::string value{bare_value(without_spaces(line.substr(sign + 1)))};
        if (value.starts_with("~/")) {
            value = home_ + value.substr(1);
        }
        std::vector<ensemble_setting>& settings = file_.ensembles.back().settings;
        const auto earlier = std::find_if(settings.begin(), settings.end(), [&](const auto& each) {
            return each.key == key && key != "auth";
        });
        if (earlier != settings.end()) {
            return wrong(fmt::format("{} is already set in line {}", key, earlier->line));
        }
        settings.push_back({std::move(key), std::move(value), line_});
        return {};
    }

    std::string home_;
    ensemble_file file_;
    std::size_t line_ = 0;
};

} // namespace

const named_ensemble* ensemble_file::find(std::string_view name) const {
    const auto found = std::find_if(ensembles.begin(), ensembles.end(), [&](const auto& each) {
        return each.name == name;
    });
    return found == ensembles.end() ? nullptr : &*found;
}

outcome<ensemble_file>
parse_ensembles(std::string_view text, const std::string& file_name, const std::string& home) {
    return ensemble_parser{file_name, home}.parse(text);
}

std::string environment_variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? std::string{} : std::string{value};
}

std::string usual_ensemble_file() {
    const std::string configuration_home = environment_variable("XDG_CONFIG_HOME");
    const std::string home = environment_variable("HOME");
    if (configuration_home.empty() && home.empty()) {
        return {};
    }
    return (configuration_home.empty() ? home + "/.config" : configuration_home) +
           "/conclave/config";
}

outcome<ensemble_file> read_usual_ensembles() {
    const std::string name = usual_ensemble_file();
    std::error_code failed;
    if (name.empty() || !std::filesystem::exists(name, failed)) {
        return ensemble_file{name, {}};
    }
    const auto text = read_text_file(name);
    return text ? parse_ensembles(*text, name, environment_variable("HOME"))
                : outcome<ensemble_file>{misused(text.error().text)};
}

} // namespace conclave::shell
