#include "server/ports/etcd/json_reader.hpp"

#include "server/ports/etcd/json_number.hpp"

#include <conclave/identity.hpp>
#include <conclave/text.hpp>

#include <boost/json/basic_parser_impl.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

namespace conclave::etcd::json_value {

namespace {

using nlohmann::json;

/// Deeper than any Txn in a Txn that the replica takes.
constexpr std::size_t depth_max = 150;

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
        const auto& written = from.get_ref<const std::string&>();
        const auto plain = text::to_number<Number>(written);
        return plain ? plain : text::to_number<Number>(integer_digits(written).value_or(""));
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

/// Builds the value of a text, with exact integers for "30.0" and "1e2". The events come from
/// Boost.JSON, because nlohmann's parser needs longer for a large value than etcd for the whole
/// write.
class json_builder {
public:
    using error_code = boost::system::error_code;
    using part = boost::json::string_view;

    // The size of the request limits all of these.
    static constexpr std::size_t max_object_size = std::numeric_limits<std::size_t>::max();
    static constexpr std::size_t max_array_size = max_object_size;
    static constexpr std::size_t max_key_size = max_object_size;
    static constexpr std::size_t max_string_size = max_object_size;

    explicit json_builder(json& into) : root_(into) {}

    static bool on_document_begin(error_code&) { return true; }

    static bool on_document_end(error_code&) { return true; }

    static bool on_comment_part(part, error_code&) { return true; }

    static bool on_comment(part, error_code&) { return true; }

    bool on_null(error_code&) { return add(nullptr); }

    bool on_bool(bool value, error_code&) { return add(value); }

    bool on_number_part(part next, error_code&) { return gather(next); }

    bool on_int64(std::int64_t value, part, error_code&) {
        gathered_.clear();
        return add(value);
    }

    bool on_uint64(std::uint64_t value, part, error_code&) {
        gathered_.clear();
        return add(value);
    }

    bool on_double(double value, part last, error_code& failed) {
        const bytes digits = integer_digits(take_with(last)).value_or("");
        if (const auto positive = text::to_number<std::uint64_t>(digits)) {
            return add(*positive);
        }
        if (const auto negative = text::to_number<std::int64_t>(digits)) {
            return add(*negative);
        }
        if (!std::isfinite(value)) {
            failed = boost::json::error::exponent_overflow;
        }
        return !failed && add(value);
    }

    bool on_string_part(part next, std::size_t, error_code&) { return gather(next); }

    bool on_string(part last, std::size_t, error_code&) { return add(take_with(last)); }

    bool on_key_part(part next, std::size_t, error_code&) { return gather(next); }

    bool on_key(part last, std::size_t, error_code&) {
        member_ = &(*open_.back())[take_with(last)];
        return true;
    }

    bool on_object_begin(error_code&) { return open(json::value_t::object); }

    bool on_object_end(std::size_t, error_code&) { return close(); }

    bool on_array_begin(error_code&) { return open(json::value_t::array); }

    bool on_array_end(std::size_t, error_code&) { return close(); }

private:
    bool gather(part next) {
        gathered_.append(next.data(), next.size());
        return true;
    }

    bytes take_with(part last) {
        gather(last);
        return std::exchange(gathered_, {});
    }

    json& next_place() {
        if (open_.empty()) {
            return root_;
        }
        return open_.back()->is_array() ? open_.back()->get_ref<json::array_t&>().emplace_back()
                                        : *member_;
    }

    bool add(json value) {
        next_place() = std::move(value);
        return true;
    }

    bool open(json::value_t type) {
        open_.push_back(&(next_place() = json(type)));
        return true;
    }

    bool close() {
        open_.pop_back();
        return true;
    }

    json& root_;
    std::vector<json*> open_; ///< arrays and objects that have not ended, the innermost last
    json* member_ = nullptr;  ///< of the innermost object, which was named last
    bytes gathered_;          ///< the earlier parts of a string, a key or a number
};

json parse_document(bytes_view text) {
    constexpr bytes_view byte_order_mark = "\xef\xbb\xbf";
    const std::size_t skipped = text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0;
    boost::json::parse_options options;
    options.max_depth = depth_max;
    json parsed;
    boost::json::basic_parser<json_builder> parser{options, parsed};
    boost::system::error_code failed;
    const std::size_t end =
        skipped + parser.write_some(false, text.data() + skipped, text.size() - skipped, failed);
    if (failed == boost::json::error::too_deep) {
        throw json_mismatch{"the JSON is nested too deeply"};
    }
    if (failed == boost::json::error::exponent_overflow) {
        throw json_mismatch{"the request has a number that is too large"};
    }
    if (failed || end != text.size()) {
        throw json_mismatch{fmt::format("the request is not valid JSON at byte {}", end + 1)};
    }
    return parsed;
}

} // namespace

json* find(json& in, const char* name) {
    auto& members = in.get_ref<json::object_t&>();
    if (members.empty()) {
        return nullptr;
    }
    const bytes_view wanted{name};
    auto found = members.find(wanted);
    if (found == members.end() && wanted.find('_') != bytes_view::npos) {
        found = members.find(lower_camel_case(wanted));
    }
    return found == members.end() || found->second.is_null() ? nullptr : &found->second;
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
    if (content.contains('-') || content.contains('_')) { // the alphabet for URLs
        std::ranges::replace(content, '-', '+');
        std::ranges::replace(content, '_', '/');
    }
    if (content.contains('\n') || content.contains('\r')) { // as the command `base64` wraps lines
        std::erase_if(content, [](char each) { return each == '\n' || each == '\r'; });
    }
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
    try {
        json parsed = parse_document(text);
        return parsed.is_null() ? bytes{} : use(parsed);
    } catch (const json_mismatch& found) {
        return unexpected{found.text};
    }
}

} // namespace conclave::etcd::json_value
