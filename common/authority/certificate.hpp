/// Creates certificate authorities (CAs) and certificates, and describes existing ones. Failures
/// are thrown as `std::runtime_error` with a sentence for the operator.
#pragma once

#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

namespace conclave::authority {

inline constexpr int usual_validity_days = 825;

struct certificate {
    std::string pem;
    std::string fingerprint; ///< SHA-256 of its DER, in lower-case hexadecimal digits
    std::string subject;     ///< its id in the ZooKeeper scheme x509
    std::string name;        ///< the common name, which is its etcd user; may be empty
    std::time_t expiry = 0;
    bool is_authority = false;
    std::string tenant{}; ///< empty: `default`

    [[nodiscard]] bool has_expired() const { return expiry < std::time(nullptr); }

    /// Such as "2029-04-09", in UTC.
    [[nodiscard]] std::string expiry_date() const;
};

/// The holder of a client certificate. Each tenant has names of its own.
struct client_name {
    std::string name;
    std::string tenant{}; ///< empty: `default`
};

/// A private key with its certificate. Both go into one file, so that one rename replaces them.
struct credential {
    std::string key_pem;
    certificate shown;

    [[nodiscard]] std::string pem() const { return key_pem + shown.pem; }
};

/// Creates a CA. Its subject begins with `title`, and differs from that of every other CA.
[[nodiscard]] credential create_authority(const std::string& title);

/// Creates a certificate that is valid only for clients.
/// @param authority  a file with the key and the certificate of the CA
[[nodiscard]] credential
issue_for_client(const std::filesystem::path& authority, const client_name& holder, int days);

/// Creates a certificate for a server, which is also a client of the other servers.
/// @param hosts  names and addresses; the first one becomes the common name
[[nodiscard]] credential issue_for_server(
    const std::filesystem::path& authority, const std::vector<std::string>& hosts, int days
);

[[nodiscard]] credential read_credential(const std::filesystem::path& file);

/// Returns all certificates of a file: at least one.
[[nodiscard]] std::vector<certificate> read_certificates(const std::filesystem::path& file);

/// Returns the certificate of a file that is not a CA's.
[[nodiscard]] certificate read_holder(const std::filesystem::path& file);

/// Returns why a server that trusts the CAs in `trusted` refuses the client with the certificate
/// in `file`; empty if it accepts the client.
[[nodiscard]] std::string
objection_to_client(const std::filesystem::path& file, const std::filesystem::path& trusted);

/// Returns 2 * `byte_count` unpredictable hexadecimal digits.
[[nodiscard]] std::string random_digits(std::size_t byte_count);

} // namespace conclave::authority
