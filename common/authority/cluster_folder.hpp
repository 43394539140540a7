/// The folder that `conclaved init` writes and `conclave cert` maintains. docs/deploy.md lists its
/// files. Failures are thrown as `std::runtime_error` with a sentence for the operator.
#pragma once

#include "common/authority/certificate.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::authority {

/// The common name of the operator: the super user for znodes, and etcd's root.
inline constexpr std::string_view operator_name = "root";

inline constexpr std::uint16_t zookeeper_tls_port = 2281;
inline constexpr std::uint16_t etcd_tls_port = 2379;

/// The files of a host. The operator has the last three under the same names.
inline constexpr std::string_view server_credential_name = "server.pem";
inline constexpr std::string_view server_trust_name = "server-ca.crt";
inline constexpr std::string_view client_trust_name = "client-ca.crt";
inline constexpr std::string_view token_name = "admin-token";

struct host {
    std::string name;
    int id = 0; ///< never given to another host
    bool may_bootstrap = false;
    bool is_member = true; ///< false after its removal
};

/// Returns the usual spelling of a host name or an address, which is safe as a file name.
[[nodiscard]] std::string checked_host(std::string_view written);

[[nodiscard]] bool is_loopback_host(const std::string& name);

struct recorded_certificate : certificate {
    std::filesystem::path file;
    bool is_revoked = false;
};

class cluster_folder {
public:
    explicit cluster_folder(std::filesystem::path root) : root_(std::move(root)) {}

    /// Waits until no other command changes the folder, and keeps them waiting while the result
    /// lives.
    [[nodiscard]] std::shared_ptr<void> lock() const;

    /// Creates the CAs, the token and the operator's certificate. It keeps those that exist.
    void create_secrets() const;

    /// Adds the CAs of a file to `server_trust_name` or `client_trust_name`.
    void add_trust(std::string_view trust_name, const std::filesystem::path& file) const;

    /// From the first call on, the folder `is_complete`.
    void save_hosts(const std::vector<host>& all) const;

    /// Both record the new certificate, and then replace the file that holds the key.
    certificate issue_client(const client_name& holder, int days) const;
    certificate issue_server(const std::string& host_name, int days) const;

    /// Writes nothing.
    [[nodiscard]] credential sign_client(const client_name& holder, int days) const;

    void record(const certificate& which) const;
    void record_revocation(const certificate& which) const;

    [[nodiscard]] bool is_complete() const;

    /// Also those that were removed, in the order of their ids.
    [[nodiscard]] std::vector<host> hosts() const;

    /// Returns "host:port,host:port" of the members, each after `scheme`.
    [[nodiscard]] std::string addresses(std::uint16_t port, std::string_view scheme = {}) const;

    /// Every certificate that was issued, granted rights or revoked, by name and expiry.
    [[nodiscard]] std::vector<recorded_certificate> certificates() const;

    [[nodiscard]] const std::filesystem::path& root() const { return root_; }

    [[nodiscard]] std::filesystem::path operator_file(std::string_view name) const {
        return root_ / "operator" / name;
    }

    /// The key and the certificate of the operator or of an application.
    [[nodiscard]] std::filesystem::path
    client_credential(std::string_view name, std::string_view tenant = {}) const;

    [[nodiscard]] std::filesystem::path record_of(const certificate& which) const;

private:
    std::filesystem::path root_;
};

} // namespace conclave::authority
