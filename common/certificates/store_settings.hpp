/// Names a key store or a trust store.
#pragma once

#include <functional>
#include <string>

namespace conclave::tls {

/// A file with keys or certificates. Its content tells the format.
struct store_settings {
    std::string location;        ///< a path; empty: there is none
    std::string password{};      ///< secret
    std::string password_file{}; ///< its first line is the password; goes before `password`
    /// The beginning of its configuration keys, such as "ssl.keyStore", for messages; may be empty.
    std::string key_prefix{};
    std::string key_file{}; ///< PEM with the private key, if `location` has only certificates
    /// If set, it is called for an encrypted PEM key whose password is not configured.
    std::function<std::string()> ask_for_password{};
};

} // namespace conclave::tls
