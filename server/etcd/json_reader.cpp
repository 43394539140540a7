#include "server/etcd/json_reader.hpp"

#include <conclave/identity.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace conclave::etcd::json_value {

namespace {

using nlohmann::json;

/// Deeper than any Txn in a Txn that the replica takes.
constexpr int depth_max = 150;

[[noreturn]] void reject(const char* name, bytes_view expected) {
    throw json_mismatch{
        *name == '\0' ? fmt::format("the request must be {}", expected)
                      : fmt::format("the field \"{}\" must be {}", name, expected)};
}

/// "rangeEnd" for "range_end".
bytes lower_camel_case(bytes_view name) {
    bytes changed;
    bool is_after_underscore = false;
    for (const char each : name) {
        if (each == '_') {
            is_after_underscore = true;
        } else if (std::exchange(is_after_underscore, false) && each >= 'a' && each <= 'z') {
            changed += static_cast<char>(each - 'a' + 'A');
        } else {
            changed += each;
        }
    }
    return changed;
}

/// Both as a number and as a string of digits, since the numbers of JavaScript have 53 bits.
template <class Number>
std::optional<Number> to_integer(const json& from) {
    if (from.is_string()) {
        return text::to_number<Number>(from.get_ref<const std::string&>());
    }
    if (from.is_number_unsigned()) {
        const auto value = from.get<std::uint64_t>();
        return std::in_range<Number>(value) ? std::optional{static_cast<Number>(value)}
                                            : std::nullopt;
    }
    if (from.is_number_integer()) {
        const auto value = from.get<std::int64_t>();
        return std::in_range<Number>(value) ? std::optional{static_cast<Number>(value)}
                                            : std::nullopt;
    }
    return std::nullopt;
}

} // namespace

json* find(json& in, const char* name) {
    auto found = in.find(name);
    if (found == in.end()) {
        found = in.find(lower_camel_case(name));
    }
    return found == in.end() || found->is_null() ? nullptr : &*found;
}

bool to_bool(const json& from, const char* name) {
    if (!from.is_boolean()) {
        reject(name, "true or false");
    }
    return from.get<bool>();
}

std::int64_t to_signed(const json& from, const char* name) {
    const auto value = to_integer<std::int64_t>(from);
    if (!value) {
        reject(name, "an integer of 64 bits");
    }
    return *value;
}

std::uint64_t to_unsigned(const json& from, const char* name) {
    const auto value = to_integer<std::uint64_t>(from);
    if (!value) {
        reject(name, "a positive integer of 64 bits");
    }
    return *value;
}

std::int32_t to_enumerator(const json& from, const char* name, std::span<const bytes_view> names) {
    if (from.is_string()) {
        const auto found = std::ranges::find(names, bytes_view{from.get_ref<const std::string&>()});
        if (found != names.end()) {
            return static_cast<std::int32_t>(found - names.begin());
        }
    } else if (const auto number = to_integer<std::int32_t>(from)) {
        return *number;
    }
    reject(name, fmt::format("one of {}", fmt::join(names, ", ")));
}

bytes_view to_bytes(json& from, const char* name) {
    if (!from.is_string()) {
        reject(name, "a string in base64");
    }
    auto& content = from.get_ref<std::string&>();
    std::ranges::replace(content, '-', '+'); // the alphabet for URLs
    std::ranges::replace(content, '_', '/');
    auto decoded = base64_decoded(content);
    if (!decoded) {
        reject(name, "in base64");
    }
    content = *std::move(decoded);
    return content;
}

bytes_view to_text(json& from, const char* name) {
    if (!from.is_string()) {
        reject(name, "a string");
    }
    return from.get_ref<const std::string&>();
}

void must_be_object(const json& from, const char* name) {
    if (!from.is_object()) {
        reject(name, "a JSON object");
    }
}

void for_each_element(json& from, const char* name, function_ref<void(json&)> use) {
    if (!from.is_array()) {
        reject(name, "an array");
    }
    for (json& each : from) {
        use(each);
    }
}

result<bytes, bytes> parse(bytes_view text, function_ref<bytes(json&)> use) {
    const auto check_depth = [](int depth, json::parse_event_t /*event*/, json& /*parsed*/) {
        if (depth > depth_max) {
            throw json_mismatch{"the JSON is nested too deeply"};
        }
        return true;
    };
    try {
        json parsed = json::parse(text, check_depth);
        return parsed.is_null() ? bytes{} : use(parsed);
    } catch (const json_mismatch& found) {
        return unexpected{found.text};
    } catch (const json::parse_error& found) {
        return unexpected{fmt::format("the request is not valid JSON at byte {}", found.byte)};
    } catch (const json::exception&) {
        // The parser's only other failure is `out_of_range`, for a number that no double can hold.
        return unexpected{bytes{"the request has a number that is too large"}};
    }
}

} // namespace conclave::etcd::json_value
