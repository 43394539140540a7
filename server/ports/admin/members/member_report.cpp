#include "server/ports/admin/members/member_report.hpp"

#include <conclave/jute.hpp>

#include <fmt/format.h>

namespace conclave::admin {

namespace {

/// "10.0.0.1" of "10.0.0.1:2888:3888:participant", "[::1]" of "[::1]:2888".
bytes_view host_in(bytes_view address) {
    return address.starts_with('[') ? address.substr(0, address.find(']') + 1)
                                    : address.substr(0, address.find(':'));
}

bool is_loopback(bytes_view host) {
    return host == "localhost" || host == "[::1]" || host.starts_with("127.");
}

bool is_any_address(bytes_view host) {
    return host == "*" || host == "0.0.0.0" || host == "[::]";
}

/// Leaves `into` unchanged if the fields are missing.
void read_health_fields(jute::reader& in, member_report& into) {
    std::uint8_t available = 0;
    std::uint8_t disk_pace = 0;
    bool is_input_stalled = false;
    in(available, disk_pace, is_input_stalled);
    std::vector<follower_report> followers = into.followers;
    for (follower_report& each : followers) {
        in(each.acknowledge_ms, each.round_trip_ms);
    }
    if (in.ok()) {
        into.fitness = {
            static_cast<replica::availability>(available),
            static_cast<zab::pace>(disk_pace),
            is_input_stalled};
        into.followers = std::move(followers);
    }
    fitness_report fitness = into.fitness;
    std::vector<server_id> heard;
    in(fitness.overdue_checkpoint_ms, fitness.paused_ms, heard);
    if (in.ok()) {
        into.fitness = fitness;
        into.heard = std::move(heard);
    }
}

} // namespace

bytes encode(const member_report& from) {
    bytes content;
    jute::writer out{content};
    out(from, from.is_witness, from.etcd_member);
    out(static_cast<std::uint8_t>(from.fitness.available),
        static_cast<std::uint8_t>(from.fitness.disk_pace),
        from.fitness.is_input_stalled);
    for (const follower_report& each : from.followers) {
        out(each.acknowledge_ms, each.round_trip_ms);
    }
    out(from.fitness.overdue_checkpoint_ms, from.fitness.paused_ms, from.heard);
    return content;
}

std::optional<member_report> decode_member_report(bytes_view content) {
    member_report read;
    jute::reader in{content};
    in(read);
    if (in.ok() && !in.rest().empty()) {
        in(read.is_witness);
        jute::reader later{in.rest()};
        later(read.etcd_member); // stays empty if it is missing
        read_health_fields(later, read);
    }
    return in.ok() && read.role <= zab::role::stopped ? std::optional{std::move(read)}
                                                      : std::nullopt;
}

bytes reachable_console(bytes_view console, bytes_view member_address, bytes_view own_address) {
    const std::size_t scheme = console.find("://");
    // It becomes a link: nothing but what a server of this version writes.
    if (scheme == bytes_view::npos || !console.starts_with("http")) {
        return {};
    }
    const bytes_view authority = console.substr(scheme + 3);
    const bytes_view host = host_in(authority);
    const bytes_view member_host = host_in(member_address);
    if (is_any_address(host)) {
        return fmt::format(
            "{}{}{}", console.substr(0, scheme + 3), member_host, authority.substr(host.size())
        );
    }
    const bool is_out_of_reach = is_loopback(host) && member_host != host_in(own_address);
    return is_out_of_reach ? bytes{} : bytes{console};
}

} // namespace conclave::admin
