/// Reads the values of flags as Go and etcd do.
#pragma once

#include <conclave/server_list.hpp>
#include <conclave/text.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace conclave::as_etcd {

[[nodiscard]] std::optional<bool> parse_toggle(std::string_view written);

/// Reads "1h30m", "1.5s", "100ms" or "0".
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_duration(std::string_view written);

struct url {
    std::string text; ///< as it was given
    bool is_secure = false;
    bool is_unix = false; ///< it has no `at` then
    endpoint at{};
};

/// Reads URLs between commas, and sorts them as etcd does.
[[nodiscard]] text::parsed<std::vector<url>> parse_urls(std::string_view written);

[[nodiscard]] std::vector<std::string> texts_of(const std::vector<url>& urls);

} // namespace conclave::as_etcd
