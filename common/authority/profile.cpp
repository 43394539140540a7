#include "common/authority/profile.hpp"

#include "common/authority/private_files.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <set>
#include <stdexcept>

namespace conclave::authority {

namespace {

std::string unused_section(const std::set<std::string>& taken, std::string wanted) {
    const auto is_odd = [](unsigned char each) {
        return std::isalnum(each) == 0;
    };
    std::ranges::replace_if(wanted, is_odd, '-');
    std::string name = taken.contains("default") ? wanted : "default";
    for (int number = 2; taken.contains(name); ++number) {
        name = fmt::format("{}-{}", wanted, number);
    }
    return name;
}

} // namespace

std::string profile_file() {
    for (const auto& [variable, below] :
         {std::pair{"XDG_CONFIG_HOME", ""}, std::pair{"HOME", "/.config"}}) {
        if (const char* const value = std::getenv(variable); value != nullptr && *value != '\0') {
            return fmt::format("{}{}/conclave/config", value, below);
        }
    }
    return {};
}

std::string add_profile(const std::filesystem::path& cluster_root) {
    const std::filesystem::path root = canonical(cluster_root);
    if (profile_file().empty()) {
        throw std::runtime_error{"HOME is not set"};
    }
    if (text::without_controls(root.string()) != root.string() ||
        root.string().find_first_of("'\\") != std::string::npos) {
        throw std::runtime_error{"the path has a quote, a backslash or a control character"};
    }
    // The file may be a link into the user's collection of such files, which must stay a link.
    const std::filesystem::path file = std::filesystem::weakly_canonical(profile_file());
    const std::string content = exists(file) ? read_text(file) : "";
    const std::string wanted = fmt::format("cluster = '{}'", root.string());
    std::set<std::string> taken;
    std::string section;
    for (const std::string_view line : text::split(content, '\n')) {
        if (line.starts_with('[')) {
            section = text::trim(line.substr(1, line.find(']') - 1));
            taken.insert(section);
        } else if (line == wanted) {
            return section;
        }
    }
    section = unused_section(taken, root.filename());
    create_directories(file.parent_path());
    write_file(
        file, fmt::format("{}{}[{}]\n{}\n", content, content.empty() ? "" : "\n", section, wanted)
    );
    return section;
}

} // namespace conclave::authority
