#include "server/daemon/command_line/tools.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>
#include <unistd.h>
#include <vector>

namespace conclave {

namespace {

namespace fs = std::filesystem;

bool is_tool(std::string_view word) {
    constexpr auto names = tool_names();
    return word != "help" && std::find(names.begin(), names.end(), word) != names.end();
}

/// Returns only if the program cannot be run.
int become_tools(std::vector<char*> words) {
    words.push_back(nullptr);
    std::error_code failed;
    const fs::path here = fs::read_symlink("/proc/self/exe", failed).parent_path();
    const fs::path installed = here.parent_path() / "libexec" / "conclave";
    for (const fs::path& folder : {here, installed}) {
        ::execv((folder / "conclaved-tools").c_str(), words.data());
        if (errno != ENOENT) {
            break;
        }
    }
    fmt::print(
        stderr,
        "conclaved: cannot run {}: the program conclaved-tools, which contains this command, is "
        "neither in {} nor in {}: {}. Install it from where conclaved came from; in a build "
        "folder, build the target conclaved-tools\n",
        words[1],
        here.string(),
        installed.string(),
        std::strerror(errno)
    );
    return EXIT_FAILURE;
}

} // namespace

std::optional<int> run_tool(int count, char** values) {
    const std::string_view first = count > 1 ? values[1] : "";
    if (is_tool(first)) {
        return become_tools({values, values + count});
    }
    if (first != "help" || count < 3) {
        return std::nullopt;
    }
    if (!is_tool(values[2])) {
        const std::string meant = text::suggestion(values[2], tool_names());
        fmt::print(
            stderr,
            "there is no command {}{}\n",
            text::printable(values[2]),
            meant.empty() ? "; conclaved --help lists all commands" : meant
        );
        return exit_bad_usage;
    }
    std::string option = "--help";
    return become_tools({values[0], values[2], option.data()});
}

int follow_zookeeper(std::string configuration_file, std::vector<std::string> properties) {
    std::string command = "follow";
    std::vector<char*> words{program_invocation_name, command.data(), configuration_file.data()};
    for (std::string& each : properties) {
        words.push_back(each.insert(0, "-D").data());
    }
    return become_tools(std::move(words));
}

} // namespace conclave
