/// Revoked certificates, for all ports of a server and for connections that are already open.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace conclave::tls {

struct peer_chain;
class revocation_lists;

/// Knows the open connections whose other side has shown a certificate, and ends those with a
/// revoked one by shutdown(2). Their owners notice that as they would a closed connection.
///
/// Thread-safe. It must outlive all contexts and sessions whose `settings::revoked` points to it.
class revocations {
    struct connection;

public:
    /// Keeps one connection known. Destroy it before the descriptor is closed, because another
    /// connection may then get the same number.
    class entry {
    public:
        entry(revocations& in, std::string listener, int descriptor, peer_chain chain);
        ~entry();
        entry(const entry&) = delete;
        entry& operator=(const entry&) = delete;

        /// It may be so from the start. The socket is shut down then, but may still hold input.
        [[nodiscard]] bool is_revoked() const;

    private:
        revocations& in_;
        std::shared_ptr<connection> own_;
    };

    /// Sets the certificates that are revoked on all ports, each as the SHA-256 of its DER in
    /// lower-case hex. One of a CA revokes all that the CA has issued. It never waits for I/O, and
    /// its time does not grow with the number of connections that stay open.
    void replace(std::vector<std::string> fingerprints);

    /// Sets the CRLs of one listener. It looks at all connections, so it is not for the core
    /// thread.
    void replace_lists(
        const std::string& listener, const std::shared_ptr<const revocation_lists>& lists
    );

    /// Whether `replace` has named one of these certificates.
    [[nodiscard]] bool contains(const peer_chain& chain) const;

private:
    using index = std::multimap<std::string, connection*>;

    /// Connections live on many threads, and a post to them could wait behind requests of the
    /// revoked client. The mutex also keeps a descriptor open during its shutdown. No signature is
    /// checked and no file is read under it.
    mutable std::mutex mutex_;
    std::vector<std::string> fingerprints_;                                ///< sorted
    std::map<std::string, std::shared_ptr<const revocation_lists>> lists_; ///< by listener
    std::set<std::shared_ptr<connection>> open_;
    index by_fingerprint_;
};

} // namespace conclave::tls
