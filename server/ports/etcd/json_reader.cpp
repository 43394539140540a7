#include "server/ports/etcd/json_reader.hpp"

#include "server/ports/etcd/json_number.hpp"

#include <conclave/identity.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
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

/// Builds the value of a text, with a limit on its depth and with exact integers for "30.0" and
/// "1e2". A callback of `json::parse` could check the depth too, but then the parser searches the
/// whole array after each object in it.
class json_builder final : public nlohmann::json_sax<json> {
public:
    explicit json_builder(json& into) : root_(into) {}

    bool null() override { return add(nullptr); }

    bool boolean(bool value) override { return add(value); }

    bool number_integer(number_integer_t value) override { return add(value); }

    bool number_unsigned(number_unsigned_t value) override { return add(value); }

    bool number_float(number_float_t value, const string_t& written) override {
        const bytes digits = integer_digits(written).value_or("");
        if (const auto positive = text::to_number<number_unsigned_t>(digits)) {
            return add(*positive);
        }
        const auto negative = text::to_number<number_integer_t>(digits);
        return negative ? add(*negative) : add(value);
    }

    bool string(string_t& value) override { return add(std::move(value)); }

    bool binary(binary_t& /*value*/) override { return false; } // not in texts

    bool start_object(std::size_t /*count*/) override { return open(json::value_t::object); }

    bool start_array(std::size_t /*count*/) override { return open(json::value_t::array); }

    bool end_object() override { return close(); }

    bool end_array() override { return close(); }

    bool key(string_t& name) override {
        member_ = &(*open_.back())[std::move(name)];
        return true;
    }

    bool parse_error(std::size_t byte, const std::string& /*token*/, const json::exception& what)
        override {
        // The parser's only failure apart from the syntax is a number that no double can hold.
        throw json_mismatch{
            dynamic_cast<const json::out_of_range*>(&what) != nullptr
                ? bytes{"the request has a number that is too large"}
                : fmt::format("the request is not valid JSON at byte {}", byte)};
    }

private:
    json& next_place() {
        if (open_.empty()) {
            return root_;
        }
        if (open_.size() > depth_max) {
            throw json_mismatch{"the JSON is nested too deeply"};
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
};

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
    try {
        json parsed;
        json_builder builder{parsed};
        json::sax_parse(text, &builder);
        return parsed.is_null() ? bytes{} : use(parsed);
    } catch (const json_mismatch& found) {
        return unexpected{found.text};
    }
}

} // namespace conclave::etcd::json_value
