/// The syntax of Java's .properties files, which is the syntax of zoo.cfg
/// (zookeeper-protocol 12.1).
///
/// `key=value`, `key:value` and `key value`; `#` and `!` begin a comment line; a line that ends in
/// an odd number of backslashes goes on in the next one, whose leading blanks are dropped; `\t \n
/// \f \r \uXXXX` are escapes and any other escaped character is itself. Values are trimmed, as
/// ZooKeeper does. Unlike Java, which reads ISO-8859-1, bytes above 0x7f are kept as they are, so a
/// UTF-8 path means what it says, and a file with a byte-order mark is read as what the mark says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "conclave/types.hpp"

namespace conclave {

/// Larger files are refused: no real one comes near, and the cost of reading stays bounded.
inline constexpr std::size_t properties_size_bytes_max = std::size_t{256} * 1024;
inline constexpr std::size_t properties_count_max = 4096;

struct property {
    std::string key;
    std::string value;
    std::uint32_t line = 0; ///< where the entry begins, from 1
    std::uint32_t line_count = 1;

    friend bool operator==(const property&, const property&) = default;
};

struct property_problem {
    std::uint32_t line = 0; ///< 0: it concerns the whole file
    std::string text;
    bool is_error = true; ///< false: Java has no use for that line either
};

struct properties_file {
    /// In their order. A key that is given twice appears twice, because only the caller knows which
    /// spellings are the same key.
    std::vector<property> entries;
    std::vector<property_problem> problems;
};

/// Defined for any bytes: an entry that cannot be read (a broken \u escape, a control character in
/// the result) is left out, and becomes a problem.
[[nodiscard]] properties_file parse_properties(bytes_view content);

} // namespace conclave
