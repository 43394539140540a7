#include "common/certificates/client_context.hpp"
#include "common/certificates/host_name.hpp"
#include "test/support/certificates.hpp"
#include "test/support/log_capture.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

using namespace conclave;
using namespace conclave::test;

namespace {

struct renewing_client {
    explicit renewing_client(const tls::client_files& files) {
        tls::set_up_client(context.get(), files);
    }

    [[nodiscard]] tls::ssl_pointer connection() const {
        tls::ssl_pointer made{SSL_new(context.get())};
        REQUIRE(tls::use_renewed_files(made.get()));
        return made;
    }

    [[nodiscard]] bool presents(const credentials& own) const {
        return X509_cmp(SSL_get_certificate(connection().get()), own.certificate()) == 0;
    }

    [[nodiscard]] bool trusts(const credentials& server) const {
        const tls::ssl_pointer made = connection();
        X509_STORE* store = nullptr;
        SSL_get0_verify_cert_store(made.get(), &store);
        store = store != nullptr ? store : SSL_CTX_get_cert_store(context.get());
        const std::unique_ptr<X509_STORE_CTX, tls::freed_by<X509_STORE_CTX_free>> check{
            X509_STORE_CTX_new()};
        X509_STORE_CTX_init(check.get(), store, server.certificate(), nullptr);
        X509_STORE_CTX_set_ex_data(check.get(), SSL_get_ex_data_X509_STORE_CTX_idx(), made.get());
        return X509_verify_cert(check.get()) == 1;
    }

    tls::context_pointer context{SSL_CTX_new(TLS_client_method())};
};

} // namespace

TEST_CASE("tls client: a renewal keeps what the application has put into the context", "[tls]") {
    const public_key_infrastructure keys;
    const public_key_infrastructure next;
    const renewing_client client{{keys.trust_store, keys.key_store, ""}};
    X509_STORE_add_cert(SSL_CTX_get_cert_store(client.context.get()), keys.stranger.certificate());
    SSL_CTX_use_certificate(client.context.get(), keys.alice.certificate());
    keys.directory.write("trust.pem", next.authority.certificate_pem());
    keys.directory.write("server.pem", next.server.pem());
    CHECK(client.trusts(next.server));
    CHECK(client.trusts(keys.stranger));
    CHECK_FALSE(client.trusts(keys.server));
    CHECK(client.presents(keys.alice));
}

TEST_CASE("tls client: two CAs with one name are both trusted", "[tls]") {
    const public_key_infrastructure keys;
    const credentials renewed{{{{"CN", keys.directory.file("authority")}}, "", true}};
    const credentials second{for_subject("second"), &renewed};
    keys.directory.write("trust.pem", keys.authority.certificate_pem() + renewed.certificate_pem());
    const renewing_client client{{keys.trust_store, "", ""}};
    CHECK((client.trusts(keys.server) && client.trusts(second)));
    keys.directory.write("trust.pem", renewed.certificate_pem() + keys.authority.certificate_pem());
    CHECK((client.trusts(keys.server) && client.trusts(second)));
}

TEST_CASE("tls client: a renewal keeps a directory or a store of the application", "[tls]") {
    const public_key_infrastructure keys;
    const public_key_infrastructure next;
    const public_key_infrastructure added;
    const renewing_client client{{keys.trust_store, "", ""}};
    const bool has_own_store = GENERATE(false, true);
    if (has_own_store) {
        SSL_CTX_set_cert_store(client.context.get(), X509_STORE_new());
    }
    added.directory.write(
        fmt::format("{:08x}.0", X509_subject_name_hash(added.authority.certificate())),
        added.authority.certificate_pem()
    );
    SSL_CTX_load_verify_dir(client.context.get(), added.directory.file("").c_str());
    keys.directory.write("trust.pem", next.authority.certificate_pem());
    CHECK(client.trusts(added.server));
    CHECK(client.trusts(next.server) != has_own_store);
    CHECK_FALSE(client.trusts(keys.server));
}

TEST_CASE("tls client: the old pair stays until both files are renewed", "[tls]") {
    const public_key_infrastructure keys;
    const std::string key = keys.directory.write("key", keys.server.key_pem("secret"));
    const renewing_client client{{keys.trust_store, keys.key_store, key, "secret"}};
    const log_capture captured;
    keys.directory.write("key", keys.alice.key_pem("secret"));
    CHECK(client.presents(keys.server));
    CHECK(client.presents(keys.server));
    CHECK(captured.count("TLS keys not read again") == 1);
    keys.directory.write("server.pem", keys.alice.certificate_pem());
    CHECK(client.presents(keys.alice));
}

TEST_CASE("tls client: a certificate or a private key may be named alone", "[tls]") {
    const public_key_infrastructure keys;
    for (const std::string& key : {std::string{}, keys.alice.key_pem("x"), keys.server.key_pem()}) {
        const std::string file = keys.directory.write("own", keys.alice.certificate_pem() + key);
        CHECK(renewing_client{{keys.trust_store, file, ""}}.presents(keys.alice));
    }
    const renewing_client with_key{{keys.trust_store, "", keys.key_store}};
    CHECK(SSL_get_privatekey(with_key.connection().get()) != nullptr);
}

TEST_CASE("tls client: the dialed host must match the certificate", "[tls]") {
    const auto matches = [](const char* host, const char* common_name, const char* alternatives) {
        const credentials shown{{{{"CN", common_name}}, alternatives}};
        return tls::matches_dialed_host(shown.certificate(), host);
    };
    CHECK(matches("127.0.0.1", "127.0.0.1", ""));
    CHECK(matches("::1", "::1", "email:a@example.org"));
    CHECK(matches("fe80::1%lo", "x", "IP:fe80::1"));
    CHECK(matches("A.example.org.", "a.example.org", ""));
    CHECK(matches("a.example.org", "x", "DNS:a.example.org."));
    CHECK(matches("zk1.example.org", "x", "DNS:zk*.example.org"));
    CHECK(matches("zk_1.example.org", "x", "DNS:*.example.org"));
    CHECK_FALSE(matches("127.0.0.1", "127.0.0.1", "IP:127.0.0.2"));
    CHECK_FALSE(matches("127.0.0.1", "127.0.0.1", "DNS:a.example.org"));
    CHECK_FALSE(matches("127.0.0.1", "*.0.0.1", ""));
    CHECK_FALSE(matches("a.example.org", "a.example.org", "DNS:b.example.org"));
    CHECK_FALSE(matches("a.b.example.org", "x", "DNS:*.example.org"));
    CHECK_FALSE(matches("example.org", "x", "DNS:*.org"));
    CHECK_FALSE(matches(".example.org", "x", "DNS:a.example.org"));
    CHECK_FALSE(matches(".", "x", ""));
}
