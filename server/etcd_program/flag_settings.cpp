#include "server/etcd_program/flag_settings.hpp"

#include "server/configuration/known_keys.hpp"
#include "server/etcd_program/console_flags.hpp"
#include "server/etcd_program/listener_flags.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/tls_flags.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace conclave::as_etcd {

namespace {

constexpr std::chrono::milliseconds shortest_time{1}; ///< for settings in which 0 means "off"

class flag_mapping {
public:
    explicit flag_mapping(const given_flags& flags) : flags_(flags) {}

    configuration::loaded run() && {
        for (const std::string& each : flags_.warnings()) {
            out_.warn({}, each);
        }
        // etcd's default, "*", would give the keys to every page that the operator opens.
        values_.etcd.allows_local_pages = !flags_.has("cors");
        // With etcd, a majority of the members starts a cluster whose state is declared as new.
        values_.core.needs_all_members = false;
        follow_table();
        set_fixed_values();
        set_listeners(flags_, values_);
        set_times();
        set_limits();
        set_scrub();
        set_tls(flags_, values_);
        warn_of_differences();
        configuration::settings resolved = configuration::resolve(std::move(draft_), out_);
        for (const configuration::diagnostic& each : out_.entries()) {
            if (each.level == configuration::severity::error) {
                refuse_start("{}", each.text);
            }
        }
        set_console(flags_, resolved);
        return {std::move(resolved), out_.entries()};
    }

private:
    void warn(std::string_view flag, std::string_view difference) {
        out_.warn({}, fmt::format("{}: {}", flags_.origin(flag), difference));
    }

    /// `flag` stands for the key in a message.
    void set_key(std::string_view key, const std::string& value, std::string_view flag) {
        const auto applied = configuration::find_key(key, keys_)->apply(key, value);
        if (!applied) {
            refuse_start("{}: {}", flags_.origin(flag), applied.error());
        }
    }

    /// etcd takes any number, and 0 for its default.
    void set_mapped_key(const flag_rule& flag) {
        std::string value = flags_.text(flag.name);
        if (flag.kind == value_kind::number && flags_.number(flag.name, 0) == 0) {
            return;
        }
        const configuration::key_rule& rule = *configuration::find_key(flag.key, keys_);
        if (flag.kind == value_kind::number && !rule.apply(flag.key, value)) {
            const std::string used = rule.instead(value).value_or(rule.show());
            warn(flag.name, fmt::format("{} is out of range; {} is used", value, used));
            value = used;
        }
        set_key(flag.key, value, flag.name);
    }

    void follow_table() {
        std::vector<std::string_view> unused;
        for (const flag_rule& each : flag_table()) {
            if (!flags_.has(each.name) ||
                (!each.neutral.empty() && flags_.text(each.name) == each.neutral)) {
                continue;
            }
            if (each.effect == flag_effect::refused) {
                refuse_start("{} is not supported: {}", flags_.origin(each.name), each.text);
            }
            if (each.effect == flag_effect::none) {
                unused.push_back(each.name);
            } else if (each.effect == flag_effect::warned) {
                warn(each.name, fmt::format("it has no effect: {}", each.text));
            } else if (!each.key.empty()) {
                set_mapped_key(each);
            }
        }
        if (!unused.empty()) {
            out_.note(
                {}, fmt::format("these flags have no effect here: {}", fmt::join(unused, ", "))
            );
        }
    }

    void set_fixed_values() {
        keys_of_clients_.member_name = flags_.text("name", "default");
        values_.data_directory = data_directory_of(flags_);
        draft_.client_port_is_off = true;
        values_.admin_enabled = false;
        values_.election_port_bind_retry = 1;
        values_.force_sync = !flags_.is_on("unsafe-no-fsync");
        values_.core.reconfiguration.standalone_enabled = false;
        values_.core.reconfiguration.multi_address_enabled = true;
        // Long enough to be linked with a member that has imported data and starts at the same
        // time.
        values_.core.bootstrap_wait = std::chrono::seconds{2};
        keys_of_clients_.reconfig_enabled = true;
    }

    /// More heartbeats than asked for do no harm.
    void set_times() {
        constexpr std::int64_t heartbeat_count_min = 5;
        const std::int64_t usual = values_.core.election_timeout.count();
        const std::int64_t timeout = flags_.number("election-timeout", usual);
        const std::int64_t heartbeat = flags_.number("heartbeat-interval", 100);
        if (heartbeat <= 0 || timeout / heartbeat_count_min < heartbeat) {
            refuse_start(
                "{} ({} ms) must be at least 5 times {} ({} ms), and both above 0",
                flags_.origin("election-timeout"),
                timeout,
                flags_.origin("heartbeat-interval"),
                heartbeat
            );
        }
        constexpr std::int64_t timeout_min = 200;
        if (timeout < timeout_min) {
            out_.warn(
                {}, fmt::format("--election-timeout={} is raised to {}", timeout, timeout_min)
            );
        }
        set_key(
            "electionTimeout", std::to_string(std::max(timeout, timeout_min)), "election-timeout"
        );
        values_.core.heartbeat_max =
            std::chrono::milliseconds{std::clamp<std::int64_t>(heartbeat, 10, 100)};
        if (const auto progress = flags_.duration("watch-progress-notify-interval")) {
            keys_of_clients_.watches.progress_interval =
                std::max(*progress, std::chrono::milliseconds{100});
        }
        if (const auto threshold = flags_.duration("warning-unary-request-duration")) {
            values_.core.slow_request_threshold = *threshold;
        }
        for (const std::string& each : text::parse_words(flags_.text("auth-token"))) {
            if (const auto time =
                    positive_duration(each.starts_with("ttl=") ? each.substr(4) : "")) {
                keys_of_clients_.token_time_to_live = std::max(*time, shortest_time);
            }
        }
    }

    void set_limits() {
        keys_of_clients_.quota =
            std::max<std::int64_t>(flags_.number("quota-backend-bytes", 0), -1);
        constexpr std::string_view flag = "auto-compaction-retention";
        std::string retention = flags_.text(flag, "0");
        retention.erase(0, retention.starts_with('+') ? 1 : 0);
        if (text::to_number<std::uint64_t>(retention)) {
            draft_.etcd_compaction_retention = retention;
        } else if (parse_duration(retention) && values_.etcd.compacts_by_revision) {
            warn(
                flag, "a duration compacts nothing in the mode revision, as in etcd; give a number"
            );
        } else if (const auto period = positive_duration(retention)) {
            keys_of_clients_.compaction_period = std::max(*period, shortest_time);
        } else if (!parse_duration(retention)) {
            refuse_start(
                "{}: \"{}\" is not {}",
                flags_.origin(flag),
                text::printable(retention),
                values_.etcd.compacts_by_revision ? "a number of revisions"
                                                  : "a duration such as 30m, or a number of hours"
            );
        }
    }

    /// etcd's check of compactions only compares hashes that exist, and runs each minute. A scrub
    /// reads all data, so that check causes one each hour at most.
    void set_scrub() {
        using std::chrono::milliseconds;
        constexpr milliseconds compact_interval_min = std::chrono::hours{1};
        constexpr milliseconds interval_min = std::chrono::seconds{1};
        constexpr milliseconds interval_max = std::chrono::days{365};
        std::optional<milliseconds> interval = flags_.duration("corrupt-check-time");
        const auto compact = flags_.duration("compact-hash-check-time", "1m");
        if (compact &&
            (flags_.is_on("compact-hash-check-enabled") || flags_.is_gate_on("CompactHashCheck"))) {
            const milliseconds bounded = std::max(*compact, compact_interval_min);
            interval = std::min(interval.value_or(bounded), bounded);
        }
        if (interval) {
            values_.scrub.interval = std::clamp(*interval, interval_min, interval_max);
        }
        values_.scrub.begins_at_start =
            flags_.is_on("initial-corrupt-check") || flags_.is_gate_on("InitialCorruptCheck");
    }

    void warn_of_differences() {
        for (const auto& [gate, flag] :
             {std::pair{"LeaseCheckpoint", "enable-lease-checkpoint"},
              {"SetMemberLocalAddr", "set-member-localaddr"}}) {
            if (flags_.is_gate_on(gate)) {
                warn(
                    "feature-gates",
                    fmt::format("{} has no effect: {}", gate, find_flag(flag)->text)
                );
            }
        }
        const std::string tokens = flags_.text("auth-token", "simple");
        const std::string_view kind = text::split(tokens, ',').front();
        if (kind != "simple" && kind != "jwt") {
            refuse_start("{}: use simple or jwt", flags_.origin("auth-token"));
        }
        if (kind == "jwt") {
            warn(
                "auth-token",
                "tokens are signed with the cluster's own secret, not as JWT; only ttl counts"
            );
        }
    }

    const given_flags& flags_;
    configuration::draft draft_{"flags"};
    configuration::settings& values_ = draft_.values;
    etcd::key_settings& keys_of_clients_ = values_.core.keys;
    const std::vector<configuration::key_row> keys_ = configuration::bind_keys(draft_);
    configuration::report out_;
};

} // namespace

std::string data_directory_of(const given_flags& flags) {
    return flags.text("data-dir", flags.text("name", "default") + ".etcd");
}

configuration::loaded settings_of(const given_flags& flags) {
    return flag_mapping{flags}.run();
}

} // namespace conclave::as_etcd
