/// Creates a key with a certificate that it has signed itself.
#pragma once

#include <string>
#include <vector>

namespace conclave::tls {

/// Both in PEM format.
struct key_and_certificate {
    std::string key;
    std::string certificate;
};

/// The certificate is valid for servers and clients, under these host names and IP addresses.
/// @throws std::runtime_error
[[nodiscard]] key_and_certificate
make_self_signed(const std::vector<std::string>& hosts, int year_count);

} // namespace conclave::tls
