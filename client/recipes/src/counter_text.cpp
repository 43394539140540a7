#include "client/recipes/src/counter_text.hpp"

#include <conclave/jute.hpp>
#include <conclave/text.hpp>

#include <limits>

namespace conclave::recipes::detail {

namespace {

template <class Integer>
std::optional<std::int64_t> parse_binary(bytes_view data) {
    if (data.size() != sizeof(Integer)) {
        return std::nullopt;
    }
    Integer number = 0;
    jute::reader{data}(number);
    return number;
}

template <class Integer>
bytes format_binary(Integer number) {
    bytes data;
    jute::writer{data}(number);
    return data;
}

} // namespace

std::optional<std::int64_t> parse_number(bytes_view data, counter_format format) {
    if (data.empty()) {
        return 0;
    }
    switch (format) {
    case counter_format::text:
        return text::to_number<std::int64_t>(data);
    case counter_format::binary_32bit:
        return parse_binary<std::int32_t>(data);
    case counter_format::binary_64bit:
        return parse_binary<std::int64_t>(data);
    }
    return std::nullopt;
}

std::optional<bytes> format_number(std::int64_t number, counter_format format) {
    switch (format) {
    case counter_format::text:
        return std::to_string(number);
    case counter_format::binary_32bit:
        if (number < std::numeric_limits<std::int32_t>::min() ||
            number > std::numeric_limits<std::int32_t>::max()) {
            return std::nullopt;
        }
        return format_binary(static_cast<std::int32_t>(number));
    case counter_format::binary_64bit:
        return format_binary(number);
    }
    return std::nullopt;
}

std::optional<std::int64_t> sum(std::int64_t left, std::int64_t right) {
    constexpr auto least = std::numeric_limits<std::int64_t>::min();
    constexpr auto greatest = std::numeric_limits<std::int64_t>::max();
    const bool fits = right >= 0 ? left <= greatest - right : left >= least - right;
    return fits ? std::optional{left + right} : std::nullopt;
}

} // namespace conclave::recipes::detail
