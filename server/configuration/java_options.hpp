/// Reads the options of a Java program from the places that java(1) reads them from.
#pragma once

#include <filesystem>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::configuration {

/// Splits the value of a variable such as JAVA_TOOL_OPTIONS at white space outside of quotes.
[[nodiscard]] std::vector<std::string> split_java_options(std::string_view text);

/// Collects options in Java's order, and replaces the name of an option file by its content.
struct java_options {
    /// Returns the path by which this process opens a file that an option names.
    std::function<std::filesystem::path(const std::filesystem::path&)> reach = std::identity{};
    std::vector<std::string> words{};
    std::vector<std::string> files{};        ///< that were read
    std::vector<std::string> unread_files{}; ///< their options are missing from `words`
    bool expands_argument_files = true;

    /// Adds arguments of the program `java`, which may include `@FILE`.
    void add_arguments(std::span<const std::string> arguments);

    /// Adds options of the virtual machine, which may include `-XX:VMOptionsFile=FILE`.
    void add_options(std::span<const std::string> options);

private:
    [[nodiscard]] std::string content_of(const std::string& file);
};

} // namespace conclave::configuration
