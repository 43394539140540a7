/// Parses JAAS files, in which Java programs keep the settings of their logins:
///
///     Client {
///         org.apache.zookeeper.server.auth.DigestLoginModule required
///         username="bob" password="secret";
///     };
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "conclave/result.hpp"
#include "conclave/types.hpp"

namespace conclave::jaas {

inline constexpr std::size_t file_size_max = std::size_t{4} << 20U;

/// Describes a mistake in a file. The text quotes no value, because any may be a password.
struct problem {
    std::uint32_t line = 0; ///< from 1; 0: the whole file
    std::string text;
};

/// Returns "FILE:LINE: TEXT".
[[nodiscard]] std::string to_string(const problem& found, std::string_view file);

struct login_module {
    std::string class_name;
    std::uint32_t line = 0;
    std::map<std::string, std::string, std::less<>> options;

    /// Returns an empty value for a missing option.
    [[nodiscard]] std::string option(std::string_view key) const;

    /// Returns true if the value is `true` in any case.
    [[nodiscard]] bool is_on(std::string_view key) const;

    [[nodiscard]] bool uses_kerberos() const;
};

/// Checks the syntax of a whole file and returns the modules of one section, none if it is missing.
/// Each of them uses either Kerberos or passwords: other modules and references to Java properties
/// are errors in that section. The file may have a byte-order mark.
[[nodiscard]] result<std::vector<login_module>, problem>
read_section(bytes_view content, std::string_view name);

/// Returns the path in a location as Java accepts it: `/x`, `=/x`, `file:/x` or `file:///x`.
[[nodiscard]] std::string path_of(std::string_view location);

} // namespace conclave::jaas
