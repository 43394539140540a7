#include "server/tools/remote/tls_versions.hpp"

#include "server/tools/remote/stream.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace conclave::remote {

namespace {

/// A server presents its certificate only after it has agreed to the version. It does so before it
/// asks for the client's certificate, so the handshake need not succeed.
bool accepts_tls_version(const endpoint& server, int version) {
    bool has_certificate = false;
    const tls::context_pointer context{SSL_CTX_new(TLS_client_method())};
    SSL_CTX_set_min_proto_version(context.get(), version);
    SSL_CTX_set_max_proto_version(context.get(), version);
    SSL_CTX_set_security_level(context.get(), 0);
    const auto notice = [](X509_STORE_CTX* /*chain*/, void* seen) {
        *static_cast<bool*>(seen) = true;
        return 1;
    };
    SSL_CTX_set_cert_verify_callback(context.get(), notice, &has_certificate);
    try {
        stream link{server, std::chrono::seconds{20}};
        static_cast<void>(link.shake_hands(context.get(), {}, {}));
    } catch (const stream_failure& failed) {
        ERR_clear_error();
        if (failed.which() != stream_failure::kind::no_tls && !has_certificate) {
            throw;
        }
    }
    return has_certificate;
}

} // namespace

std::vector<std::string> accepted_tls_versions(const endpoint& server) {
    std::vector<std::string> accepted;
    try {
        for (const auto& [version, name] :
             {std::pair{TLS1_2_VERSION, "TLSv1.2"}, {TLS1_3_VERSION, "TLSv1.3"}}) {
            if (accepts_tls_version(server, version)) {
                accepted.emplace_back(name);
            }
        }
    } catch (const stream_failure&) {
        return {};
    }
    return accepted;
}

} // namespace conclave::remote
