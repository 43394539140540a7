#include "server/system/prometheus/exposition.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <array>
#include <iterator>
#include <vector>

namespace conclave::prometheus {

namespace {

/// What is no UTF-8 would make the reader refuse the whole page.
bytes escaped(bytes_view value) {
    const bool is_text = utf8::is_valid(value);
    bytes out;
    for (const char each : value) {
        if (!is_text && (static_cast<unsigned char>(each) & 0x80U) != 0) {
            out += '?';
            continue;
        }
        if (each == '\n') {
            out += "\\n";
            continue;
        }
        if (each == '\\' || each == '"') {
            out += '\\';
        }
        out += each;
    }
    return out;
}

} // namespace

void exposition::head(bytes_view name, bytes_view type, bytes_view help) {
    fmt::format_to(std::back_inserter(text_), "# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
}

void exposition::begin_sample(bytes_view name, labels with, bytes_view bound) {
    text_ += name;
    char separator = '{';
    for (const auto& [label, value] : with) {
        if (!label.empty()) {
            fmt::format_to(
                std::back_inserter(text_), "{}{}=\"{}\"", separator, label, escaped(value)
            );
            separator = ',';
        }
    }
    if (!bound.empty()) {
        fmt::format_to(std::back_inserter(text_), "{}le=\"{}\"", separator, bound);
        separator = ',';
    }
    text_ += separator == ',' ? "} " : " ";
}

void exposition::sample(bytes_view name, labels with, double value) {
    begin_sample(name, with);
    fmt::format_to(std::back_inserter(text_), "{}\n", value);
}

void exposition::sample(bytes_view name, labels with, std::int64_t value) {
    begin_sample(name, with);
    fmt::format_to(std::back_inserter(text_), "{}\n", value);
}

exposition::bounds exposition::usual_bounds() {
    using namespace std::chrono_literals;
    static constexpr std::array<std::chrono::microseconds, 16> usual{
        100us,
        250us,
        500us,
        1ms,
        2500us,
        5ms,
        10ms,
        25ms,
        50ms,
        100ms,
        250ms,
        500ms,
        1s,
        2500ms,
        5s,
        10s};
    return usual;
}

void exposition::histogram(
    bytes_view name,
    std::pair<bytes_view, bytes_view> with,
    const replica::latency_histogram& of,
    bounds buckets
) {
    std::vector<std::int64_t> counts;
    std::int64_t below = 0;
    for (const std::chrono::microseconds bound : buckets) {
        counts.push_back(of.count_within(bound) - below);
        below += counts.back();
    }
    counts.push_back(of.count() - below);
    histogram(name, {with}, buckets, counts, of.sum());
}

void exposition::histogram(
    bytes_view name,
    labels with,
    bounds buckets,
    std::span<const std::int64_t> counts,
    std::chrono::duration<double> sum
) {
    using seconds = std::chrono::duration<double>;
    const bytes bucket = fmt::format("{}_bucket", name);
    std::int64_t count = 0;
    for (std::size_t index = 0; index < counts.size(); ++index) {
        const bool is_last = index == buckets.size();
        begin_sample(
            bucket, with, is_last ? "+Inf" : fmt::format("{}", seconds{buckets[index]}.count())
        );
        count += counts[index];
        fmt::format_to(std::back_inserter(text_), "{}\n", count);
    }
    sample(fmt::format("{}_sum", name), with, sum.count());
    sample(fmt::format("{}_count", name), with, count);
}

} // namespace conclave::prometheus
