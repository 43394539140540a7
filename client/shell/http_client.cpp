#include "client/shell/http_client.hpp"

#include <conclave/client/tls.hpp>

namespace conclave::shell {

std::string to_string(const http_address& of) {
    return (of.is_encrypted ? "https://" : "") + host_and_port(of.at);
}

client::settings security_for_https(client::settings chosen) {
    if (!chosen.tls) {
        chosen.tls = client::make_tls_context({});
    }
    return chosen;
}

exchange send_http(
    event_loop& loop,
    const http_address& to,
    const client::settings& security,
    const http_call& request,
    reading how
) {
    return {loop, to.at, to.is_encrypted ? security : client::settings{}, request, how};
}

} // namespace conclave::shell
