#include "server/ports/etcd/json_number.hpp"

#include <conclave/text.hpp>

#include <algorithm>

namespace conclave::etcd {

namespace {

bool skip_one_of(bytes_view& rest, bytes_view characters) {
    const bool is_there = !rest.empty() && characters.find(rest.front()) != bytes_view::npos;
    rest.remove_prefix(is_there ? 1 : 0);
    return is_there;
}

bytes_view take_digits(bytes_view& rest) {
    const bytes_view digits = rest.substr(0, rest.find_first_not_of("0123456789"));
    rest.remove_prefix(digits.size());
    return digits;
}

/// `rest`: all that follows the fraction.
std::optional<std::int64_t> exponent_in(bytes_view rest) {
    if (rest.empty()) {
        return 0;
    }
    if (!skip_one_of(rest, "eE")) {
        return std::nullopt;
    }
    const bool is_negative = rest.starts_with('-');
    skip_one_of(rest, "+-");
    const auto value = text::to_number<std::uint32_t>(rest);
    if (!value) {
        return std::nullopt;
    }
    return is_negative ? -std::int64_t{*value} : std::int64_t{*value};
}

} // namespace

std::optional<bytes> integer_digits(bytes_view number) {
    constexpr std::int64_t digit_count_max = 20;
    const bool is_negative = skip_one_of(number, "-");
    const bytes_view whole = take_digits(number);
    const bool has_point = skip_one_of(number, ".");
    const bytes_view fraction = take_digits(number);
    const std::optional<std::int64_t> exponent = exponent_in(number);
    if (whole.empty() || (has_point && fraction.empty()) || !exponent) {
        return std::nullopt;
    }
    bytes digits = bytes{whole}.append(fraction);
    digits.erase(0, digits.find_first_not_of('0'));
    if (digits.empty()) {
        return "0";
    }
    const std::int64_t count = std::ssize(digits) + *exponent - std::ssize(fraction);
    const auto significant_count = static_cast<std::int64_t>(digits.find_last_not_of('0')) + 1;
    if (count < significant_count || count > digit_count_max) {
        return std::nullopt;
    }
    digits.resize(static_cast<std::size_t>(count), '0');
    return is_negative ? '-' + digits : digits;
}

} // namespace conclave::etcd
