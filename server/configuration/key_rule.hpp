/// One entry of the table of known keys, and the makers of the usual kinds of entry.
#pragma once

#include "server/configuration/draft.hpp"
#include "server/configuration/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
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

struct key_rule {
    /// Takes one value. The error is a sentence without the key.
    using apply_function =
        result<void, std::string> (*)(draft&, std::string_view key, std::string_view value);

    /// The value in force, as the file would write it; empty for "none".
    using show_function = std::string (*)(const settings&);

    /// What to use instead of a value that `apply` refuses; none: the default. It is an error if
    /// `apply` refuses that, too.
    using instead_function = std::optional<std::string> (*)(std::string_view value);

    std::string_view name; ///< ".*" at the end: every key that begins so
    support level = support::honoured;
    std::string_view reason{};  ///< why it is not honoured
    std::string_view neutral{}; ///< the value that asks for nothing, and needs no remark
    apply_function apply = nullptr;
    show_function show = nullptr;
    bool secret = false; ///< the value appears in no message
    content holds = content::plain;
    tolerance tolerates = tolerance::none;
    instead_function instead = nullptr;
};

namespace rules {

/// The member at the end of a path, as in `values.client_tls.key_store`.
template <auto... Path>
constexpr auto& member(auto& values) {
    return (values.*....*Path);
}

template <auto... Path>
using member_type = std::remove_cvref_t<decltype(member<Path...>(std::declval<settings&>()))>;

template <class Value>
constexpr bool is_duration = requires {
    typename Value::period;
};

/// For a number outside the bounds: the highest, or the default, which is -1 where that is allowed.
template <std::int64_t Low, std::int64_t High>
std::optional<std::string> number_within(std::string_view value) {
    using limits = std::numeric_limits<std::int64_t>;
    const auto number = parse_integer(value, limits::min(), limits::max());
    if (!number) {
        return std::nullopt;
    }
    if (*number > High) {
        return std::to_string(High);
    }
    return Low == -1 ? std::optional<std::string>{"-1"} : std::nullopt;
}

/// A whole number, or a duration that is written as one in the unit of its type.
template <auto Member, std::int64_t Low, std::int64_t High>
constexpr key_rule number(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(parse_integer(value, Low, High), into.values.*Member);
    };
    rule.show = [](const settings& values) {
        if constexpr (is_duration<member_type<Member>>) {
            return std::to_string((values.*Member).count());
        } else {
            return std::to_string(values.*Member);
        }
    };
    rule.instead = number_within<Low, High>;
    return rule;
}

/// A number of things that may exist at once. As in ZooKeeper, 0 and everything below it means that
/// there is no limit.
template <auto Member>
constexpr key_rule limit(std::string_view name) {
    constexpr std::int64_t most = std::numeric_limits<std::int32_t>::max();
    key_rule rule = number<Member, 0, most>(name);
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        auto number = parse_integer(value, -most - 1, most);
        if (number && *number < 0) {
            number = 0;
        }
        return store(std::move(number), into.values.*Member);
    };
    return rule;
}

template <auto Member>
constexpr key_rule fraction(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(parse_fraction(value), into.values.*Member);
    };
    rule.show = [](const settings& values) {
        return fmt::format("{}", values.*Member);
    };
    return rule;
}

/// A choice between `true` and `false`.
template <auto... Path>
constexpr key_rule flag(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(parse_choice(value, "true", "false"), member<Path...>(into.values));
    };
    rule.show = [](const settings& values) {
        return std::string(member<Path...>(values) ? "true" : "false");
    };
    return rule;
}

/// A `flag` that protects something when it is true. A word such as `yes` or `off` is read as what
/// it means, unlike in ZooKeeper, where it would switch the protection off. Any other word leaves a
/// protection on that is on by default, and is an error if it may have been meant to switch one on.
template <auto... Path>
constexpr key_rule guard(std::string_view name) {
    key_rule rule = flag<Path...>(name);
    rule.tolerates = tolerance::everything;
    rule.instead = [](std::string_view value) -> std::optional<std::string> {
        const settings defaults;
        const std::optional<bool> meant = meaning_of(value);
        if (!meant && !member<Path...>(defaults)) {
            return std::string(value); // which is refused again
        }
        return meant.value_or(true) ? "true" : "false";
    };
    return rule;
}

/// A choice between `yes` and `no`: the keys that ZooKeeper spells so. It compares letter by
/// letter, and takes everything else for the default.
template <auto Member>
constexpr key_rule yes_or_no(std::string_view name) {
    key_rule rule{name};
    rule.tolerates = tolerance::everything;
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        const settings defaults;
        const std::string_view usual = defaults.*Member ? "yes" : "no";
        const bool is_usual = lower_case(value) == usual;
        return store(parse_yes_or_no(is_usual ? usual : value), into.values.*Member);
    };
    rule.show = [](const settings& values) {
        return std::string(values.*Member ? "yes" : "no");
    };
    return rule;
}

template <auto... Path>
constexpr key_rule text(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(parsed<std::string>(std::string(value)), member<Path...>(into.values));
    };
    rule.show = [](const settings& values) {
        return member<Path...>(values);
    };
    rule.holds = content::text;
    return rule;
}

template <auto... Path>
constexpr key_rule path(std::string_view name) {
    key_rule rule = text<Path...>(name);
    rule.holds = content::path;
    return rule;
}

template <auto... Path>
constexpr key_rule secret_text(std::string_view name) {
    key_rule rule = text<Path...>(name);
    rule.secret = true;
    return rule;
}

/// Words between commas.
template <auto... Path>
constexpr key_rule words(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(
            parsed<std::vector<std::string>>(parse_words(value)), member<Path...>(into.values)
        );
    };
    rule.show = [](const settings& values) {
        return fmt::format("{}", fmt::join(member<Path...>(values), ","));
    };
    rule.holds = content::text;
    return rule;
}

/// Values between commas, which `Parse` reads together and `to_string` writes one by one.
template <auto Parse, auto... Path>
constexpr key_rule list(std::string_view name) {
    key_rule rule{name};
    rule.apply = [](draft& into, std::string_view, std::string_view value) {
        return store(Parse(value), member<Path...>(into.values));
    };
    rule.show = [](const settings& values) {
        std::string shown;
        for (const auto& each : member<Path...>(values)) {
            shown += (shown.empty() ? "" : ",") + to_string(each);
        }
        return shown;
    };
    return rule;
}

constexpr key_rule
custom(std::string_view name, key_rule::apply_function apply, key_rule::show_function show) {
    key_rule rule{name};
    rule.apply = apply;
    rule.show = show;
    return rule;
}

/// A key whose value ZooKeeper's reader does not look at, so that any lets the server start.
constexpr key_rule java_property(key_rule rule) {
    rule.tolerates = tolerance::everything;
    return rule;
}

template <auto Member, std::int64_t Low, std::int64_t High>
constexpr key_rule java_number(std::string_view name) {
    return java_property(number<Member, Low, High>(name));
}

/// A `flag` that ZooKeeper reads as Java does: everything but `true` is false.
template <auto... Path>
constexpr key_rule java_flag(std::string_view name) {
    key_rule rule = java_property(flag<Path...>(name));
    rule.instead = [](std::string_view) {
        return std::optional<std::string>{"false"};
    };
    return rule;
}

/// A number that ZooKeeper reads itself, without asking whether it is sensible.
constexpr key_rule any_number(key_rule rule) {
    rule.tolerates = tolerance::whole_numbers;
    return rule;
}

constexpr key_rule
ignored(std::string_view name, std::string_view reason, std::string_view neutral = {}) {
    return {name, support::without_meaning, reason, neutral};
}

constexpr key_rule
missing(std::string_view name, std::string_view reason, std::string_view neutral = {}) {
    return {name, support::not_yet, reason, neutral};
}

constexpr key_rule
refused(std::string_view name, std::string_view reason, std::string_view neutral) {
    return {name, support::refused, reason, neutral};
}

} // namespace rules

} // namespace conclave::configuration
