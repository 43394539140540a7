#include "server/etcd_program/flag_settings.hpp"

#include "server/configuration/known_keys.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/tls_flags.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

namespace conclave::as_etcd {

namespace {

bool has_ip_v6() {
    const int tried = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return tried >= 0 && ::close(tried) == 0;
}

bool is_ip_address(const std::string& host) {
    in6_addr ignored{};
    return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
           ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &ignored) == 1;
}

class flag_mapping {
public:
    explicit flag_mapping(const given_flags& flags) : flags_(flags) {}

    configuration::loaded run() && {
        for (const std::string& each : flags_.warnings()) {
            out_.warn({}, each);
        }
        values_.etcd.cors_origins = {"*"}; // etcd's default, which --cors replaces
        follow_table();
        set_fixed_values();
        set_listeners();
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
        return {std::move(resolved), out_.entries()};
    }

private:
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
            out_.warn(
                {},
                fmt::format(
                    "{}: {} is out of range; {} is used", flags_.origin(flag.name), value, used
                )
            );
            value = used;
        }
        set_key(flag.key, value, flag.name);
    }

    void follow_table() {
        std::vector<std::string_view> unused;
        for (const flag_rule& each : flag_table()) {
            if (!flags_.has(each.name)) {
                continue;
            }
            if (each.effect == flag_effect::refused && flags_.text(each.name) != each.neutral) {
                refuse_start("{} is not supported: {}", flags_.origin(each.name), each.text);
            }
            if (each.effect == flag_effect::none) {
                unused.push_back(each.name);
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
        values_.data_directory = flags_.text("data-dir", keys_of_clients_.member_name + ".etcd");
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
        keys_of_clients_.has_no_earlier_members = true;
    }

    /// As in Go, 0.0.0.0 also accepts IPv6.
    std::vector<url> listeners_of(std::string_view flag, std::string_view otherwise = {}) const {
        std::vector<url> all = flags_.urls(flag, otherwise);
        for (url& each : all) {
            std::string& host = each.at.host;
            if (host == "localhost") {
                host = "127.0.0.1";
            } else if (!is_ip_address(host)) {
                refuse_start(
                    "{}: expected an IP address to listen on, not {}; use the address, or 0.0.0.0",
                    flags_.origin(flag),
                    host
                );
            } else if (host == "0.0.0.0" && has_ip_v6()) {
                host = "::";
            }
            each.text =
                fmt::format("{}://{}", each.is_secure ? "https" : "http", to_string(each.at));
        }
        return all;
    }

    void set_listeners() {
        constexpr std::string_view default_client_url = "http://localhost:2379";
        values_.etcd.listen_urls = texts_of(listeners_of("listen-client-urls", default_client_url));
        for (const url& each : listeners_of("listen-client-http-urls")) {
            values_.etcd.listen_urls.push_back(each.text);
        }
        values_.etcd.metrics_urls = texts_of(listeners_of("listen-metrics-urls"));
        for (const url& each : listeners_of("listen-peer-urls", default_peer_url)) {
            values_.named.peer_listeners.push_back(each.at);
        }
        if (flags_.has("listen-client-urls") && !flags_.has("advertise-client-urls") &&
            !flags_.is_from_file) {
            refuse_start(
                "--advertise-client-urls is required when {} is set; give the URLs by which "
                "clients reach this member",
                flags_.origin("listen-client-urls")
            );
        }
        keys_of_clients_.client_urls =
            texts_of(flags_.urls("advertise-client-urls", default_client_url));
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
        const std::chrono::milliseconds progress =
            duration_of(flags_.text("watch-progress-notify-interval"));
        if (progress.count() != 0) {
            keys_of_clients_.watches.progress_interval =
                std::max(progress, std::chrono::milliseconds{100});
        }
        for (const std::string& each : text::parse_words(flags_.text("auth-token"))) {
            if (each.starts_with("ttl=") && duration_of(each.substr(4)).count() != 0) {
                keys_of_clients_.token_time_to_live = duration_of(each.substr(4));
            }
        }
    }

    /// 0 if it is none.
    static std::chrono::milliseconds duration_of(std::string_view written) {
        return std::chrono::ceil<std::chrono::milliseconds>(
            parse_duration(written).value_or(std::chrono::nanoseconds{})
        );
    }

    void set_limits() {
        keys_of_clients_.quota =
            std::max<std::int64_t>(flags_.number("quota-backend-bytes", 0), -1);
        constexpr std::string_view flag = "auto-compaction-retention";
        const std::string retention = flags_.text(flag, "0");
        if (text::to_number<std::uint32_t>(retention)) {
            draft_.etcd_compaction_retention = retention;
        } else if (parse_duration(retention) && values_.etcd.compacts_by_revision) {
            out_.warn(
                {},
                fmt::format(
                    "{}: a duration compacts nothing in the mode revision, as in etcd; give a "
                    "number",
                    flags_.origin(flag)
                )
            );
        } else if (parse_duration(retention)) {
            draft_.etcd_compaction_retention = fmt::format("{}ms", duration_of(retention).count());
        } else {
            refuse_start(
                "{}: \"{}\" is not {}",
                flags_.origin(flag),
                text::printable(retention),
                values_.etcd.compacts_by_revision ? "a number of revisions"
                                                  : "a duration such as 30m, or a number of hours"
            );
        }
    }

    /// The last entry for a gate counts. One that cannot be parsed is ignored.
    [[nodiscard]] bool is_gate_on(std::string_view gate) const {
        const std::string gates = flags_.text("feature-gates");
        bool is_on = false;
        for (const std::string_view each : text::split(gates, ',')) {
            const std::size_t sign = each.find('=');
            if (sign != std::string_view::npos && text::trim(each.substr(0, sign)) == gate) {
                is_on = parse_toggle(text::trim(each.substr(sign + 1))).value_or(is_on);
            }
        }
        return is_on;
    }

    /// etcd's check of compactions only compares hashes that exist, and runs each minute. A scrub
    /// reads all data, so that check causes one each hour at most.
    void set_scrub() {
        using std::chrono::milliseconds;
        constexpr milliseconds off{};
        constexpr milliseconds compact_interval_min = std::chrono::hours{1};
        constexpr milliseconds interval_min = std::chrono::seconds{1};
        constexpr milliseconds interval_max = std::chrono::days{365};
        milliseconds interval = duration_of(flags_.text("corrupt-check-time"));
        const milliseconds compact = duration_of(flags_.text("compact-hash-check-time", "1m"));
        if (compact != off &&
            (flags_.is_on("compact-hash-check-enabled") || is_gate_on("CompactHashCheck"))) {
            const milliseconds bounded = std::max(compact, compact_interval_min);
            interval = interval == off ? bounded : std::min(interval, bounded);
        }
        if (interval != off) {
            values_.scrub.interval = std::clamp(interval, interval_min, interval_max);
        }
        values_.scrub.begins_at_start =
            flags_.is_on("initial-corrupt-check") || is_gate_on("InitialCorruptCheck");
    }

    void warn_of_differences() {
        const auto warn = [this](std::string_view flag, std::string_view difference) {
            out_.warn({}, fmt::format("{}: {}", flags_.origin(flag), difference));
        };
        if (flags_.is_on("enable-v2")) {
            warn("enable-v2", "the v2 API is not served; clients must use v3");
        }
        constexpr std::string_view whole_leases =
            "leases have no checkpoints; each gets its whole time again under a new leader";
        if (flags_.is_on("enable-lease-checkpoint")) {
            warn("enable-lease-checkpoint", whole_leases);
        }
        if (is_gate_on("LeaseCheckpoint")) {
            warn("feature-gates", whole_leases);
        }
        if (flags_.is_on("enable-log-rotation")) {
            warn(
                "enable-log-rotation", "log files are not rotated; use logrotate with copytruncate"
            );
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

configuration::loaded settings_of(const given_flags& flags) {
    return flag_mapping{flags}.run();
}

} // namespace conclave::as_etcd
