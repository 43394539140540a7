#include "server/tools/zookeeper_scripts/input_file.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <unistd.h>

namespace conclave::zookeeper_scripts {

std::string problem_of_input(const std::string& path) {
    std::error_code failed;
    const std::string whole = std::filesystem::absolute(path, failed).string();
    if (!std::filesystem::exists(path, failed)) {
        return fmt::format("File '{}' does not exist.", whole);
    }
    if (::access(path.c_str(), R_OK) != 0) {
        return fmt::format("Read permission is denied on the file '{}'", whole);
    }
    if (std::filesystem::is_directory(path, failed)) {
        return fmt::format("'{}' is a directory. it must be a file.", whole);
    }
    return {};
}

} // namespace conclave::zookeeper_scripts
