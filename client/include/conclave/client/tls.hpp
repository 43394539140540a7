/// Creates TLS contexts from files. Programs that already have an `asio::ssl::context` do not need
/// this header.
#pragma once

#include <boost/asio/ssl/context.hpp>

#include <memory>
#include <string>

namespace conclave::client {

/// The names of PEM files. Empty names are ignored.
struct tls_files {
    std::string trusted; ///< certificates of the authorities that sign server certificates; empty:
                         ///< those of the system
    std::string certificate; ///< certificate chain of this program, if the servers require one
    std::string private_key;
    std::string private_key_password;
};

/// Creates a client context that uses TLS 1.2 or later and verifies the servers. When the files
/// change, sessions use the new content for their next connection. While the new content is
/// unusable, they keep the previous one.
/// @throws std::runtime_error  if a file cannot be used, with its name and the reason
[[nodiscard]] std::shared_ptr<boost::asio::ssl::context> make_tls_context(const tls_files& files);

} // namespace conclave::client
