/// Recognizes the field `host` of a request that DNS rebinding has led to this machine.
#pragma once

#include <conclave/types.hpp>

namespace conclave {

/// True for an IP address and for localhost, with or without a port.
///
/// A site can make any name of its own resolve to a loopback address. A browser then takes the
/// site's page for a page of this server.
[[nodiscard]] bool is_own_name(bytes_view host);

/// True for localhost and for a loopback address as a browser writes it, with or without a port.
[[nodiscard]] bool is_loopback_name(bytes_view host);

} // namespace conclave
