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

} // namespace

bytes encode(const member_report& from) {
    bytes content;
    jute::writer{content}(from, from.busiest);
    return content;
}

std::optional<member_report> decode_member_report(bytes_view content) {
    member_report read;
    jute::reader in{content};
    in(read);
    if (in.ok() && !in.rest().empty()) {
        in(read.busiest);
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
