#include "server/ports/http/host_names.hpp"

#include <conclave/text.hpp>

#include <algorithm>

namespace conclave {

namespace {

/// "[::1]:80" and "localhost:80" without their ports.
bytes_view host_name(bytes_view host) {
    if (host.starts_with('[')) {
        return host.substr(0, host.find(']') + 1);
    }
    return host.substr(0, host.find(':'));
}

} // namespace

bool is_own_name(bytes_view host) {
    const bytes name = text::lower_case(host_name(host));
    const bool is_v4 = !name.empty() && std::all_of(name.begin(), name.end(), [](char each) {
        return each == '.' || (each >= '0' && each <= '9');
    });
    return name.empty() || is_v4 || name.starts_with('[') || name == "localhost" ||
           name.ends_with(".localhost");
}

bool is_loopback_name(bytes_view host) {
    const bytes name = text::lower_case(host_name(host));
    return is_own_name(name) &&
           (name.starts_with("127.") || name == "[::1]" || name.ends_with("localhost"));
}

} // namespace conclave
