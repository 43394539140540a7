/// Reads the values of flags as Go and etcd do.
#pragma once

#include "server/core/etcd/service/member_identity.hpp"

#include <conclave/text.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace conclave::as_etcd {

[[nodiscard]] std::optional<bool> parse_toggle(std::string_view written);

/// Reads "-12", "1_000", "0x1f", "0b11", and the octal "017" or "0o17". An unsigned number above
/// 2^63 becomes the largest signed one.
[[nodiscard]] std::optional<std::int64_t> parse_number(std::string_view written);

/// Returns the items between commas without white space around them, which folded YAML leaves.
[[nodiscard]] std::vector<std::string> parse_list(std::string_view written);

/// Reads "1h30m", "-1.5s", "100ms" or "0".
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_duration(std::string_view written);

/// Rounds down. Returns nothing for 0 and below, which mean "off" or "default" in etcd.
[[nodiscard]] std::optional<std::chrono::milliseconds> positive_duration(std::string_view written);

struct url : etcd::url_parts {
    std::string text; ///< as it was given, with the scheme in lower case
};

/// Reads a list of URLs, and sorts them as etcd does.
[[nodiscard]] text::parsed<std::vector<url>> parse_urls(std::string_view written);

[[nodiscard]] std::vector<std::string> texts_of(const std::vector<url>& urls);

} // namespace conclave::as_etcd
