#include "server/configuration/entry_reader.hpp"

#include "server/configuration/shell_habits.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <string>
#include <utility>

namespace conclave::configuration {

namespace {

/// A suggestion compares a key with every known one. Who has mistyped more than this reads the
/// wrong file.
constexpr std::size_t suggestion_count_max = 50;

/// ZooKeeper reads numbers of 32 bits.
bool is_java_integer(std::string_view value) {
    using limits = std::numeric_limits<std::int32_t>;
    return parse_integer(value, limits::min(), limits::max()).has_value();
}

bool is_tolerated(const key_rule& rule, std::string_view value) {
    switch (rule.tolerates) {
    case tolerance::none:
        return false;
    case tolerance::whole_numbers:
        return is_java_integer(value);
    case tolerance::everything:
        return true;
    }
    return false;
}

/// Whether `value` asks for what `rule` names. The rules without effect take a switch as ZooKeeper
/// does: only `true` switches on, but a word that clearly means it is not passed over.
bool asks_for_something(const key_rule& rule, std::string_view value) {
    if (value.empty() || lower_case(value) == lower_case(rule.neutral)) {
        return false;
    }
    const std::optional<bool> neutral = meaning_of(rule.neutral);
    return !neutral || meaning_of(value) != neutral;
}

} // namespace

void entry_reader::read(std::string_view written_key, std::string_view value, const place& at) {
    const std::string_view key = canonical_key(written_key);
    if (key == written_key || !refuses_prefix(key, value, at)) {
        read_flag(written_key, value, at);
    }
}

void entry_reader::read_flag(
    std::string_view written_key, std::string_view value, const place& at
) {
    const std::string_view key = canonical_key(written_key);
    const key_rule* rule = find_key(key, keys_);
    if (rule == nullptr) {
        report_unknown(key, at);
        return;
    }
    if (into_.given.has(key)) {
        const place& before = into_.given.of(key);
        out_.warn(
            at,
            fmt::format(
                "{} is set twice; this line replaces line {}{}",
                printable(key),
                before.line,
                before.file == at.file ? "" : " of " + before.file
            )
        );
    }
    into_.given.set(key, at);
    apply(*rule, key, value, at);
}

void entry_reader::report_unknown(std::string_view key, const place& at) {
    ++unknown_count_;
    const std::string nearest =
        unknown_count_ <= suggestion_count_max ? nearest_key(key) : std::string{};
    std::string text = fmt::format("unknown key \"{}\"", printable(key));
    if (!nearest.empty()) {
        text += fmt::format("; did you mean {}?", printable(nearest));
    }
    out_.add(is_strict_ ? severity::error : severity::warning, at, std::move(text));
}

/// ZooKeeper puts "zookeeper." in front of such keys itself, so with the prefix these lines do
/// nothing in its files. A file that was harmless there must not give up protection here.
bool entry_reader::refuses_prefix(std::string_view key, std::string_view value, const place& at) {
    const bool opens_tree = key == "skipACL" && value == "yes";
    const bool risks_changes = key == "forceSync" && value == "no";
    if (!opens_tree && !risks_changes) {
        return false;
    }
    out_.error(
        at,
        fmt::format(
            "zookeeper.{0}: ZooKeeper ignores this line because of its prefix; write {0}={1} if "
            "{2}, otherwise remove the line",
            key,
            value,
            opens_tree ? "every client may read and change every node"
                       : "a power failure may lose acknowledged changes"
        )
    );
    return true;
}

void entry_reader::apply(
    const key_rule& rule, std::string_view key, std::string_view value, const place& at
) {
    if (rule.apply != nullptr) {
        if (const auto applied = rule.apply(key, value); !applied) {
            const std::string problem = applied.error() + shell_hint(value);
            if (is_tolerated(rule, value)) {
                apply_instead(rule, key, value, problem, at);
            } else {
                out_.error(at, fmt::format("{}: {}", printable(key), problem));
            }
            return;
        }
    }
    remark_on_value(rule, key, value, at);
    remark_on_support(rule, key, value, at);
}

void entry_reader::apply_instead(
    const key_rule& rule,
    std::string_view key,
    std::string_view value,
    const std::string& problem,
    const place& at
) {
    const std::string usual = find_key(key)->show();
    const std::string used =
        value.empty() || rule.instead == nullptr ? usual : rule.instead(value).value_or(usual);
    if (const auto applied = rule.apply(key, used); !applied) {
        out_.error(at, fmt::format("{}: {}", printable(key), problem));
    } else if (!value.empty()) { // nothing behind the sign means that the key is not set
        out_.warn(at, fmt::format("{}: {}; {} is used", printable(key), problem, used));
    }
}

void entry_reader::remark_on_value(
    const key_rule& rule, std::string_view key, std::string_view value, const place& at
) {
    if (rule.holds == content::plain) {
        return;
    }
    for (const std::string_view habit : shell_habits(value, rule.secret)) {
        out_.warn(at, fmt::format("{}: {}", printable(key), habit));
    }
    if (rule.holds == content::path && value.starts_with('~')) {
        out_.warn(
            at,
            fmt::format(
                "{}: ~ is not expanded, \"{}\" is relative to the working directory",
                printable(key),
                printable(value)
            )
        );
    }
}

void entry_reader::remark_on_support(
    const key_rule& rule, std::string_view key, std::string_view value, const place& at
) {
    if (!asks_for_something(rule, value)) {
        return;
    }
    if (key.starts_with("quorum.auth.") && rule.level != support::without_meaning) {
        quorum_sasl_entries_.push_back({&rule, at});
    } else {
        report_support(rule, printable(key), at);
    }
}

void entry_reader::resolve_paths() {
    for (const key_row& each : keys_) {
        if (each.holds != content::path || each.show == nullptr || each.show().empty()) {
            continue;
        }
        const place& at = into_.given.of(each.name);
        std::error_code failed; // without a working directory, the path stays relative
        const auto whole =
            absolute(std::filesystem::path{at.file}, failed).parent_path() / each.show();
        if (const auto applied = each.apply(each.name, whole.string()); !applied) {
            out_.error(at, fmt::format("{}: {}", each.name, applied.error()));
        }
    }
}

void entry_reader::finish() {
    if (into_.paths_are_relative_to_file) {
        resolve_paths();
    }
    const settings& values = into_.values;
    const std::string_view instead =
        values.quorum_ports_are_unified
            ? "sslQuorum=true authenticates servers by certificates, but only once portUnification "
              "is off"
            : "sslQuorum=true already authenticates servers by certificates";
    for (const auto& [rule, at] : std::exchange(quorum_sasl_entries_, {})) {
        if (!values.quorum_uses_tls) {
            report_support(*rule, rule->name, at);
            continue;
        }
        const severity usual = values.quorum_ports_are_unified ? severity::warning : severity::note;
        out_.add(
            rule->level == support::refused ? severity::error : usual,
            at,
            fmt::format(
                "{}: SASL is for clients only; remove the quorum.auth lines: {}",
                rule->name,
                instead
            )
        );
    }
}

void entry_reader::report_support(const key_rule& rule, std::string_view name, const place& at) {
    switch (rule.level) {
    case support::honoured:
        return;
    case support::without_meaning:
        out_.note(at, fmt::format("{} has no effect: {}", name, rule.reason));
        return;
    case support::not_yet:
        out_.warn(at, fmt::format("{} is not supported by this release: {}", name, rule.reason));
        return;
    case support::refused:
        out_.error(at, fmt::format("{}: {}", name, rule.reason));
        return;
    }
}

} // namespace conclave::configuration
