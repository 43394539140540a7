#include "server/configuration/key_rule.hpp"

namespace conclave::configuration {

key_rule key_rule::any_value() && {
    tolerates = tolerance::everything;
    return std::move(*this);
}

key_rule key_rule::any_number() && {
    tolerates = tolerance::whole_numbers;
    return std::move(*this);
}

key_rule key_rule::unless_empty() && {
    apply = [inner = std::move(apply)](std::string_view key, std::string_view value) {
        return value.empty() ? outcome{} : inner(key, value);
    };
    return std::move(*this);
}

key_rule key_rule::shown_by(std::function<std::string()> shows) && {
    show = std::move(shows);
    return std::move(*this);
}

key_rule key_rule::by_default(std::string_view value) && {
    sample = value;
    return std::move(*this);
}

key_rule key_rule::set_in_sample(std::string_view value) && {
    sample = value;
    is_set_in_sample = true;
    return std::move(*this);
}

namespace rules {

namespace {

/// Returns a rule that puts what `parse` reads into `target`.
template <class Value, class Parse>
key_rule read_by(std::string name, Value& target, Parse parse) {
    return custom(std::move(name), [&target, parse](std::string_view, std::string_view value) {
        return store(parse(value), target);
    });
}

} // namespace

key_rule custom(std::string name, key_rule::apply_function apply) {
    return {.name = std::move(name), .apply = std::move(apply)};
}

std::optional<std::string>
number_within(std::string_view value, std::int64_t low, std::int64_t high) {
    using limits = std::numeric_limits<std::int64_t>;
    const auto number = parse_integer(value, limits::min(), limits::max());
    if (number && *number > high) {
        return std::to_string(high);
    }
    return number && low == -1 ? std::optional<std::string>{"-1"} : std::nullopt;
}

key_rule limit(std::string name, std::uint32_t& target) {
    key_rule rule = number(std::move(name), target, 0);
    rule.apply = [&target](std::string_view, std::string_view value) {
        auto count = parse_integer(value, -int_max - 1, int_max);
        if (count && *count < 0) {
            count = 0;
        }
        return store(std::move(count), target);
    };
    return rule;
}

key_rule fraction(std::string name, double& target) {
    return read_by(std::move(name), target, parse_fraction).shown_by([&target] {
        return fmt::format("{}", target);
    });
}

key_rule flag(std::string name, bool& target) {
    const auto parse = [](std::string_view value) {
        return parse_choice(value, "true", "false");
    };
    return read_by(std::move(name), target, parse).shown_by([&target] {
        return target ? "true" : "false";
    });
}

key_rule java_flag(std::string name, bool& target) {
    key_rule rule = flag(std::move(name), target).any_value();
    rule.instead = [](std::string_view) {
        return "false";
    };
    return rule;
}

key_rule guard(std::string name, bool& target) {
    key_rule rule = flag(std::move(name), target).any_value();
    rule.instead = [is_on_by_default = target](std::string_view value) -> std::string {
        const std::optional<bool> meant = meaning_of(value);
        if (!meant && !is_on_by_default) {
            return std::string{value}; // which is refused again
        }
        return meant.value_or(true) ? "true" : "false";
    };
    return rule;
}

key_rule yes_or_no(std::string name, bool& target) {
    const auto show = [&target] {
        return target ? "yes" : "no";
    };
    const auto parse = [usual = std::string_view{show()}](std::string_view value) {
        return parse_yes_or_no(lower_case(value) == usual ? usual : value);
    };
    return read_by(std::move(name), target, parse).shown_by(show).any_value();
}

key_rule checked_text(
    std::string name, std::string& target, parsed<std::string> (*parse)(std::string_view)
) {
    return read_by(std::move(name), target, parse).shown_by([&target] { return target; });
}

key_rule text(std::string name, std::string& target) {
    key_rule rule = checked_text(std::move(name), target, [](std::string_view value) {
        return parsed<std::string>{std::string{value}};
    });
    rule.holds = content::text;
    return rule;
}

key_rule path(std::string name, std::string& target) {
    key_rule rule = text(std::move(name), target);
    rule.holds = content::path;
    return rule;
}

key_rule secret_text(std::string name, std::string& target) {
    key_rule rule = text(std::move(name), target);
    rule.secret = true;
    return rule;
}

key_rule words(std::string name, std::vector<std::string>& target) {
    key_rule rule = read_by(std::move(name), target, [](std::string_view value) {
        return parsed<std::vector<std::string>>{parse_words(value)};
    });
    rule.show = [&target] {
        return fmt::format("{}", fmt::join(target, ","));
    };
    rule.holds = content::text;
    return rule;
}

key_rule port(
    std::string name,
    std::optional<std::uint16_t>& target,
    const std::vector<endpoint>& resolved,
    port_rule allowed
) {
    const auto apply = [&target,
                        allowed](std::string_view, std::string_view value) -> key_rule::outcome {
        if (value.empty() && allowed != port_rule::required) {
            target.reset();
            return {};
        }
        if (allowed == port_rule::fixed) {
            return store(parse_port(value), target);
        }
        const auto number = parse_integer(value, 0, std::numeric_limits<std::uint16_t>::max());
        if (!number) {
            return unexpected{fmt::format("not a valid port: {}", number.error())};
        }
        target = static_cast<std::uint16_t>(*number);
        return {};
    };
    return custom(std::move(name), apply).shown_by([&resolved] {
        return resolved.empty() ? "" : std::to_string(resolved.front().port);
    });
}

key_rule address(std::string name, std::string& target, const std::vector<endpoint>& resolved) {
    const auto parse = [](std::string_view value) -> parsed<std::string> {
        if (value.empty() || value == "*") {
            return std::string{value.empty() ? "" : "0.0.0.0"};
        }
        return parse_host(value);
    };
    return read_by(std::move(name), target, parse).shown_by([&resolved] {
        return resolved.empty() ? "" : resolved.front().host;
    });
}

} // namespace rules

} // namespace conclave::configuration
