#include "server/etcd_program/flag_values.hpp"

#include "server/core/etcd/service/member_identity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace conclave::as_etcd {

namespace {

/// In nanoseconds; 0 for an unknown unit.
double length_of_unit(std::string_view unit) {
    constexpr std::pair<std::string_view, double> units[] = {
        {"ns", 1}, {"us", 1e3}, {"µs", 1e3}, {"ms", 1e6}, {"s", 1e9}, {"m", 60e9}, {"h", 3600e9}};
    for (const auto& [name, length] : units) {
        if (name == unit) {
            return length;
        }
    }
    return 0;
}

} // namespace

std::optional<bool> parse_toggle(std::string_view written) {
    for (const std::string_view each : {"1", "t", "T", "true", "TRUE", "True"}) {
        if (each == written) {
            return true;
        }
    }
    for (const std::string_view each : {"0", "f", "F", "false", "FALSE", "False"}) {
        if (each == written) {
            return false;
        }
    }
    return std::nullopt;
}

std::optional<std::chrono::nanoseconds> parse_duration(std::string_view written) {
    constexpr std::string_view digits = "0123456789.";
    constexpr double length_max = 9e18;
    if (written == "0") {
        return std::chrono::nanoseconds{};
    }
    double sum = 0;
    do {
        const std::size_t unit_at = std::min(written.find_first_not_of(digits), written.size());
        const std::size_t end = std::min(written.find_first_of(digits, unit_at), written.size());
        const double unit = length_of_unit(written.substr(unit_at, end - unit_at));
        double count = 0;
        const auto read = std::from_chars(written.data(), written.data() + unit_at, count);
        sum += count * unit;
        if (read.ec != std::errc{} || read.ptr != written.data() + unit_at || unit == 0 ||
            sum > length_max) {
            return std::nullopt;
        }
        written.remove_prefix(end);
    } while (!written.empty());
    return std::chrono::nanoseconds{static_cast<std::int64_t>(sum)};
}

text::parsed<std::vector<url>> parse_urls(std::string_view written) {
    std::vector<url> all;
    for (const std::string& each : text::parse_words(written)) {
        const bool is_unix = each.starts_with("unix:") || each.starts_with("unixs:");
        const std::optional<endpoint> at = is_unix ? endpoint{} : etcd::parse_url(each);
        if (!at) {
            return unexpected{fmt::format(
                "\"{}\" is not a URL with a scheme, a host and a port, and without a path; write "
                "one such as http://10.0.0.1:2379",
                text::printable(each)
            )};
        }
        all.push_back({each, each.starts_with("https:"), is_unix, *at});
    }
    if (all.empty()) {
        return unexpected{std::string{"it names no URL"}};
    }
    std::ranges::sort(all, {}, &url::text);
    return all;
}

std::vector<std::string> texts_of(const std::vector<url>& urls) {
    std::vector<std::string> texts;
    texts.reserve(urls.size());
    for (const url& each : urls) {
        texts.push_back(each.text);
    }
    return texts;
}

} // namespace conclave::as_etcd
