#include "server/system/prometheus/exposition.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <array>
#include <iterator>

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

void exposition::begin_sample(bytes_view name, labels with) {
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
    const bytes bucket = fmt::format("{}_bucket", name);
    for (const std::chrono::microseconds bound : buckets) {
        const bytes text = fmt::format("{}", std::chrono::duration<double>{bound}.count());
        sample(bucket, {with, {"le", text}}, of.count_within(bound));
    }
    sample(bucket, {with, {"le", "+Inf"}}, of.count());
    sample(fmt::format("{}_sum", name), {with}, std::chrono::duration<double>(of.sum()).count());
    sample(fmt::format("{}_count", name), {with}, of.count());
}

} // namespace conclave::prometheus
