/// One entry of the table of known keys, and the makers of the usual kinds of entry.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/configuration/diagnostic.hpp"
#include "server/configuration/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace conclave::configuration {

enum class support : std::uint8_t {
    honoured,        ///< does what it says
    without_meaning, ///< accepted with a note: there is nothing here that it could tune
    not_yet,         ///< accepted with a warning: clients or operators will miss it
    refused,         ///< an error: to go on without it would be less secure than the file asks for
};

/// What a key is for, as far as it decides about remarks on its value.
enum class content : std::uint8_t {
    plain, ///< a number, a switch, a word of a list: anything else is an error of its own
    text,  ///< anything, so that quotes or variables would go unnoticed
    path,  ///< text in which people also expect `~` to work
};

/// Which values are odd, but no reason for ZooKeeper not to start, and so none here: the server
/// uses another value and warns.
enum class tolerance : std::uint8_t {
    none,          ///< Conclave's own keys, and those whose value ZooKeeper refuses as well
    whole_numbers, ///< ZooKeeper reads a number and does not ask whether it is sensible
    everything,    ///< ZooKeeper's reader hands the value on unread, as a property of Java
};

/// Its functions refer to the value that it is bound to.
struct key_rule {
    using outcome = result<void, std::string>; ///< The error is a sentence without the key.
    using apply_function = std::function<outcome(std::string_view key, std::string_view value)>;

    std::string name; ///< ".*" at the end: every key that begins so
    support level = support::honoured;
    std::string_view reason{};  ///< why it is not honoured
    std::string_view neutral{}; ///< the value that asks for nothing, and needs no remark
    apply_function apply{};
    /// Returns the value in force, as the file would write it; empty for "none".
    std::function<std::string()> show{};
    /// Returns what to use instead of a value that `apply` refuses; none: the default. It is an
    /// error if `apply` refuses that, too.
    std::function<std::optional<std::string>(std::string_view value)> instead{};
    bool secret = false; ///< the value appears in no message
    content holds = content::plain;
    tolerance tolerates = tolerance::none;
    std::string_view sample{}; ///< its value in the sample file; empty: what `show` returns
    bool is_set_in_sample = false;

    /// ZooKeeper's reader does not look at the value, so any lets the server start.
    key_rule any_value() &&;
    /// ZooKeeper reads the number itself, without asking whether it is sensible.
    key_rule any_number() &&;
    /// An empty value changes nothing.
    key_rule unless_empty() &&;
    key_rule shown_by(std::function<std::string()> shows) &&;
    key_rule by_default(std::string_view value) &&;
    key_rule set_in_sample(std::string_view value) &&;
};

namespace rules {

inline constexpr std::int64_t int_max = std::numeric_limits<std::int32_t>::max();

key_rule custom(std::string name, key_rule::apply_function apply);

/// Tells how many bytes or milliseconds the value holds for each one in the file.
enum class unit : std::uint16_t { same = 1, seconds = 1000, kibibytes = 1024 };

/// Returns what replaces a number outside the bounds: the highest, or -1 where that is allowed.
std::optional<std::string>
number_within(std::string_view value, std::int64_t low, std::int64_t high);

/// Reads a whole number, or a duration that is written as one.
template <class Value>
key_rule number(
    std::string name,
    Value& target,
    std::int64_t low,
    std::int64_t high = int_max,
    unit in = unit::same
) {
    const auto factor = static_cast<std::int64_t>(in);
    key_rule rule = custom(std::move(name), [=, &target](std::string_view, std::string_view value) {
        parsed<std::int64_t> read = parse_integer(value, low, high);
        if (read) {
            *read *= factor;
        }
        return store(std::move(read), target);
    });
    rule.show = [factor, &target] {
        if constexpr (std::is_integral_v<Value>) {
            return std::to_string(static_cast<std::int64_t>(target) / factor);
        } else {
            return std::to_string(target.count() / factor);
        }
    };
    rule.instead = [=](std::string_view value) {
        return number_within(value, low, high);
    };
    return rule;
}

template <class Value>
key_rule
java_number(std::string name, Value& target, std::int64_t low, std::int64_t high = int_max) {
    return number(std::move(name), target, low, high).any_value();
}

/// Reads a number of things that may exist at once. As in ZooKeeper, 0 and everything below it
/// means that there is no limit.
key_rule limit(std::string name, std::uint32_t& target);

key_rule fraction(std::string name, double& target);

/// Reads `true` or `false`.
key_rule flag(std::string name, bool& target);

/// Reads a `flag` as Java does: everything but `true` is false.
key_rule java_flag(std::string name, bool& target);

/// Reads a `flag` that protects something when it is true. It takes `yes` for true and `off` for
/// false; ZooKeeper takes both for false. An unclear word keeps a protection that is on by default,
/// and is an error for one that is off. `target` must hold the default.
key_rule guard(std::string name, bool& target);

/// Reads the keys that ZooKeeper spells with `yes` and `no`. It compares letter by letter, and
/// takes everything else for the default, which `target` must hold.
key_rule yes_or_no(std::string name, bool& target);

template <class Value>
using named = std::pair<std::string_view, Value>;

inline constexpr named<client_auth> client_auths[] = {
    {"none", client_auth::none}, {"want", client_auth::want}, {"need", client_auth::need}};

/// Reads one of the words in `all`, which must outlive the rule.
template <class Value, std::size_t Count>
key_rule choice(std::string name, Value& target, const named<Value> (&all)[Count]) {
    const auto apply = [&](std::string_view, std::string_view written) -> key_rule::outcome {
        std::string offered;
        for (const auto& [word, value] : all) {
            if (word == lower_case(written)) {
                target = value;
                return {};
            }
            offered += fmt::format("{}{}", offered.empty() ? "" : ", ", word);
        }
        return unexpected{fmt::format("\"{}\" is not one of: {}", printable(written), offered)};
    };
    return custom(std::move(name), apply).shown_by([&] {
        return std::string{std::ranges::find(all, target, &named<Value>::second)->first};
    });
}

key_rule
checked_text(std::string name, std::string& target, parsed<std::string> (*parse)(std::string_view));
key_rule text(std::string name, std::string& target);
key_rule path(std::string name, std::string& target);
key_rule secret_text(std::string name, std::string& target);

/// Reads words between commas.
key_rule words(std::string name, std::vector<std::string>& target);

/// Reads values between commas, which `parse` reads together and `to_string` writes one by one.
template <class Value>
key_rule list(
    std::string name,
    std::vector<Value>& target,
    parsed<std::vector<Value>> (*parse)(std::string_view)
) {
    const auto apply = [parse, &target](std::string_view, std::string_view value) {
        return store(parse(value), target);
    };
    return custom(std::move(name), apply).shown_by([&target] {
        std::string shown;
        for (const Value& each : target) {
            shown += (shown.empty() ? "" : ",") + to_string(each);
        }
        return shown;
    });
}

enum class port_rule : std::uint8_t {
    optional, ///< nothing: no port; 0: any that is free, as in ZooKeeper
    required, ///< the same, but it cannot be empty
    fixed,    ///< the same as `optional`, but it cannot be 0
};

/// Reads the port or the host of a listener, and shows those of the first one that is `resolved`.
key_rule port(
    std::string name,
    std::optional<std::uint16_t>& target,
    const std::vector<endpoint>& resolved,
    port_rule allowed = port_rule::optional
);
key_rule address(std::string name, std::string& target, const std::vector<endpoint>& resolved);

} // namespace rules

} // namespace conclave::configuration
