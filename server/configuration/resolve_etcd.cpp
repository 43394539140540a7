#include "server/configuration/resolve_etcd.hpp"

#include "server/configuration/tenant_ports.hpp"
#include "server/core/etcd/service/member_identity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace conclave::configuration {

namespace {

/// A browser sends a scheme and a host in lower case, and a port unless that is the scheme's own.
bool can_be_origin(std::string_view text) {
    const std::size_t scheme_end = text.find("://");
    if (scheme_end == std::string_view::npos) {
        return text == "*" || text == "null";
    }
    const bool has_usual_port = text.ends_with(text.starts_with("https:") ? ":443" : ":80");
    return text.find_first_of("/* ", scheme_end + 3) == std::string_view::npos &&
           conclave::text::lower_case(text) == text && !has_usual_port;
}

class etcd_resolution {
public:
    etcd_resolution(draft& from, report& out)
        : from_(from), values_(from.values), etcd_(from.values.etcd), out_(out) {}

    void run() {
        settle_listeners();
        settle_tenant_ports(from_, out_);
        settle_compaction();
        settle_tenant_urls();
        settle_advertised_urls();
        check_origins();
    }

private:
    [[nodiscard]] const place& at(std::string_view key) const { return from_.given.of(key); }

    void check_origins() {
        for (const std::string& each : etcd_.cors_origins) {
            if (!can_be_origin(each)) {
                out_.warn(
                    at("etcd.cors"),
                    fmt::format(
                        "the origin \"{}\" allows no web page, because no browser writes one so; "
                        "write it like https://example.org or http://localhost:8080",
                        printable(each)
                    )
                );
            }
        }
    }

    void settle_listeners() {
        const std::string host =
            from_.etcd_client_port_address.empty() ? "127.0.0.1" : from_.etcd_client_port_address;
        if (from_.etcd_client_port) {
            etcd_.listeners = {{host, *from_.etcd_client_port}};
            check_port(etcd_.listeners.front(), "etcd.clientPort", values_.listeners, "clientPort");
        }
        if (from_.etcd_secure_client_port) {
            etcd_.secure_listeners = {{host, *from_.etcd_secure_client_port}};
            const endpoint& secure = etcd_.secure_listeners.front();
            constexpr std::string_view key = "etcd.secureClientPort";
            check_port(secure, key, values_.listeners, "clientPort");
            check_port(secure, key, etcd_.listeners, "etcd.clientPort");
        }
        add_urls(
            "etcd.listenClientUrls", etcd_.listen_urls, etcd_.listeners, etcd_.secure_listeners
        );
        add_urls(
            "etcd.listenMetricsUrls",
            etcd_.metrics_urls,
            etcd_.metrics_listeners,
            etcd_.secure_metrics_listeners
        );
        if (!etcd_.metrics_urls.empty() && etcd_.listeners.empty() &&
            etcd_.secure_listeners.empty()) {
            out_.error(
                at("etcd.listenMetricsUrls"),
                "etcd.listenMetricsUrls needs a port for etcd clients; set etcd.clientPort"
            );
        }
    }

    void add_urls(
        std::string_view key,
        const std::vector<std::string>& urls,
        std::vector<endpoint>& plain,
        std::vector<endpoint>& secure
    ) {
        for (const std::string& each : urls) {
            if (const std::optional<endpoint> found = etcd::parse_url(each)) {
                (each.starts_with("https:") ? secure : plain).push_back(*found);
            } else {
                out_.error(
                    at(key),
                    fmt::format(
                        "{}: \"{}\" is not a URL; write one such as http://127.0.0.1:2379",
                        key,
                        printable(each)
                    )
                );
            }
        }
    }

    void check_port(
        const endpoint& own,
        std::string_view key,
        const std::vector<endpoint>& others,
        std::string_view other_key
    ) {
        const bool is_taken =
            std::any_of(others.begin(), others.end(), [&own](const endpoint& each) {
                return own.port != 0 && each.port == own.port;
            });
        if (is_taken) {
            out_.error(
                at(key), fmt::format("{} and {} are the same; choose another port", key, other_key)
            );
        }
    }

    void settle_compaction() {
        const std::string& text = from_.etcd_compaction_retention;
        if (text.empty()) {
            return;
        }
        constexpr std::string_view key = "etcd.autoCompactionRetention";
        if (etcd_.compacts_by_revision) {
            auto count = parse_integer(text, 0, std::numeric_limits<std::int64_t>::max());
            if (!count) {
                out_.error(at(key), fmt::format("{}: {}", key, count.error()));
                return;
            }
            service_.compaction_revision_count = *count;
            return;
        }
        auto period = parse_retention(text);
        if (!period) {
            out_.error(at(key), fmt::format("{}: {}", key, period.error()));
            return;
        }
        service_.compaction_period = *period;
    }

    /// A tenant's port is on the host that the operator has advertised, if there is one.
    void settle_tenant_urls() {
        const std::optional<endpoint> advertised =
            service_.client_urls.empty() ? std::nullopt
                                         : etcd::parse_url(service_.client_urls.front());
        for (const tenant_port& each : values_.tenant_ports) {
            if (each.is_for_etcd) {
                values_.core.tenant_client_urls[each.tenant] = {
                    advertised ? "http://" + to_string(endpoint{advertised->host, each.at.port})
                               : url_of("http", each.at)};
            }
        }
    }

    /// Clients that ask for the members connect to these addresses.
    void settle_advertised_urls() {
        if (!service_.client_urls.empty()) {
            for (const std::string& each : service_.client_urls) {
                if (!each.starts_with("http://") && !each.starts_with("https://") &&
                    !etcd::split_url(each)) {
                    out_.error(
                        at("etcd.advertiseClientUrls"),
                        fmt::format(
                            "etcd.advertiseClientUrls: \"{}\" is not a URL; write one such as "
                            "http://host:2379",
                            printable(each)
                        )
                    );
                }
            }
            return;
        }
        for (const endpoint& each : etcd_.listeners) {
            service_.client_urls.push_back(url_of("http", each));
        }
        for (const endpoint& each : etcd_.secure_listeners) {
            service_.client_urls.push_back(url_of("https", each));
        }
    }

    [[nodiscard]] std::string url_of(std::string_view scheme, const endpoint& listener) const {
        const auto own = values_.members.servers.find(values_.server);
        std::string host = listener.host;
        const bool is_loopback = host.starts_with("127.") || host == "::1" || host == "localhost";
        if (own != values_.members.servers.end() && !own->second.addresses.empty() &&
            !is_loopback) {
            host = own->second.addresses.front().host;
        } else if (host == "0.0.0.0" || host == "::") {
            host = "localhost";
        }
        const bool is_v6 = host.find(':') != std::string::npos;
        return fmt::format(
            "{}://{}{}{}:{}", scheme, is_v6 ? "[" : "", host, is_v6 ? "]" : "", listener.port
        );
    }

    draft& from_;
    settings& values_;
    etcd_options& etcd_;
    etcd::key_settings& service_ = values_.core.keys;
    report& out_;
};

/// Milliseconds of a unit that Go writes; 0 for none.
std::int64_t size_of_unit(std::string_view unit) {
    constexpr std::pair<std::string_view, std::int64_t> units[] = {
        {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}};
    for (const auto& [name, size] : units) {
        if (name == unit) {
            return size;
        }
    }
    return 0;
}

} // namespace

void settle_etcd(draft& from, report& out) {
    etcd_resolution{from, out}.run();
}

parsed<std::chrono::milliseconds> parse_retention(std::string_view text) {
    constexpr std::int64_t hour_count_max = 1'000'000;
    constexpr std::int64_t unit_count_max = 100'000'000'000; // that many hours fit as well
    if (const auto count = parse_integer(text, 0, hour_count_max)) {
        return std::chrono::milliseconds{std::chrono::hours{*count}};
    }
    const auto is_digit = [](char each) {
        return each >= '0' && each <= '9';
    };
    std::chrono::milliseconds sum{0};
    for (std::string_view rest = text; !rest.empty();) {
        const auto* const unit_at = std::find_if_not(rest.begin(), rest.end(), is_digit);
        const auto* const next_at = std::find_if(unit_at, rest.end(), is_digit);
        const auto count = parse_integer({rest.begin(), unit_at}, 0, unit_count_max);
        const std::int64_t size = size_of_unit({unit_at, next_at});
        if (!count || size == 0) {
            return unexpected{fmt::format(
                "\"{}\" is not a duration; write one such as 72h, 1h30m or 10m", printable(text)
            )};
        }
        sum += std::chrono::milliseconds{*count * size};
        rest = {next_at, rest.end()};
    }
    return sum;
}

} // namespace conclave::configuration
