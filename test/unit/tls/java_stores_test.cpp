/// JKS and PKCS12 stores of keytool are read as ZooKeeper reads them.
#include "common/certificates/jks.hpp"
#include "common/certificates/store_file.hpp"
#include "common/certificates/subject_name.hpp"
#include "server/system/tls/trial.hpp"
#include "test/support/certificates.hpp"
#include "test/unit/tls/keytool_stores.hpp"

#include <catch2/catch.hpp>
#include <openssl/provider.h>

#include <cstdlib>

namespace conclave::test::java_stores {

namespace {

using Catch::Contains;

std::string name_in(const tls::certificate_pointer& certificate) {
    return tls::common_name(X509_get_subject_name(certificate.get()));
}

/// Makes OpenSSL look for its providers in an empty directory while it lives.
class without_providers {
public:
    without_providers() { ::setenv("OPENSSL_MODULES", empty_.file("").c_str(), 1); }

    ~without_providers() { ::unsetenv("OPENSSL_MODULES"); }

    without_providers(const without_providers&) = delete;
    without_providers& operator=(const without_providers&) = delete;

private:
    scratch_directory empty_;
};

} // namespace

TEST_CASE("java stores: a key store and a trust store complete a handshake", "[tls]") {
    const std::string kind = GENERATE(".jks", ".p12", "-legacy.p12");
    CAPTURE(kind);
    tls::settings from;
    from.key_store = keytool_store("server" + kind);
    from.trust_store = keytool_store("trust" + kind);
    const tls::own_identity own = tls::load_own_identity(from.key_store);
    CHECK(name_in(own.certificate) == "server");
    REQUIRE(own.intermediates.size() == 1); // the store has the CA twice
    CHECK(name_in(own.intermediates[0]) == "ca");
    CHECK(tls::load_trust(from.trust_store).certificates.size() == 2);
    const tls::context keys{from};
    CHECK(tls::try_handshake(keys, keys, "127.0.0.1").empty());
}

TEST_CASE("java stores: the chain of a private key is not trusted", "[tls]") {
    const tls::trust found = tls::load_trust(keytool_store(GENERATE("server.jks", "server.p12")));
    REQUIRE(found.certificates.size() == 1); // the CA's own entry
    CHECK(name_in(found.certificates[0]) == "ca");
}

TEST_CASE("java stores: the content decides the format and not the extension", "[tls]") {
    const scratch_directory files;
    const std::string content =
        tls::read_store(keytool_store(GENERATE("server.jks", "server.p12")));
    for (const char* const name : {"own.jks", "own.JKS", "own.p12", "own.pem", "own"}) {
        const tls::store_settings store{files.write(name, content), "secret"};
        CHECK(name_in(tls::load_own_identity(store).certificate) == "server");
    }
}

TEST_CASE("java stores: among several keys the valid one for the role is chosen", "[tls]") {
    const tls::store_settings store = keytool_store(GENERATE("several.jks", "several.p12"));
    const tls::own_identity of_server = tls::load_own_identity(store, tls::role::server);
    CHECK(name_in(of_server.certificate) == "server");
    CHECK(of_server.intermediates.empty());
    CHECK(name_in(tls::load_own_identity(store, tls::role::client).certificate) == "client");
    CHECK(name_in(tls::load_chain(store).certificate) == "client");
}

TEST_CASE("java stores: a wrong or missing password is named", "[tls]") {
    const std::string kind = GENERATE(".jks", ".p12", "-legacy.p12");
    CAPTURE(kind);
    CHECK_THROWS_WITH(
        tls::load_own_identity(keytool_store("server" + kind, "wrong")),
        Contains("the configured password is wrong")
    );
    CHECK_THROWS_WITH(
        tls::load_trust(keytool_store("trust" + kind, "wrong")),
        Contains("the configured password is wrong")
    );
    tls::store_settings store = keytool_store("server" + kind, "");
    store.key_prefix = "ssl.keyStore";
    CHECK_THROWS_WITH(
        tls::load_own_identity(store), Contains("none is configured: set ssl.keyStore.password")
    );
}

TEST_CASE("java stores: only a JKS trust store can be read without its password", "[tls]") {
    CHECK(tls::load_trust(keytool_store("trust.jks", "")).certificates.size() == 2);
    CHECK_THROWS_WITH(
        tls::load_trust(keytool_store("trust.p12", "")), Contains("none is configured")
    );
}

TEST_CASE("java stores: a password may have any characters and be in a file", "[tls]") {
    const scratch_directory files;
    tls::store_settings store = keytool_store("unicode-password.jks", "");
    store.password_file = files.write("password", "pässwört€\r\n");
    CHECK(name_in(tls::load_own_identity(store).certificate) == "server");
    files.write("password", "pässwört€ \n");
    CHECK_THROWS_WITH(tls::load_own_identity(store), Contains("ends with white space"));
}

TEST_CASE("java stores: a key with another password is skipped or named", "[tls]") {
    CHECK(
        name_in(tls::load_own_identity(keytool_store("two-passwords.jks")).certificate) == "open"
    );
    CHECK_THROWS_WITH(
        tls::load_own_identity(keytool_store("key-password.jks")),
        Contains("another password than the store") && Contains("keytool -keypasswd")
    );
}

TEST_CASE("java stores: the key entries of a JKS store are not trusted", "[tls]") {
    const tls::trust trusted = tls::load_trust(keytool_store("server.jks"));
    REQUIRE(trusted.certificates.size() == 1);
    CHECK(name_in(trusted.certificates[0]) == "ca");
    CHECK_THROWS_WITH(
        tls::load_trust(keytool_store("several.jks")), Contains("no trusted certificate")
    );
}

TEST_CASE("java stores: a trust store is no key store", "[tls]") {
    CHECK_THROWS_WITH(
        tls::load_own_identity(keytool_store(GENERATE("trust.jks", "trust.p12"))),
        Contains("it contains no private key")
    );
}

TEST_CASE("java stores: every truncation and every changed byte of JKS is refused", "[tls]") {
    const tls::store_settings store = keytool_store("several.jks");
    const std::string whole = tls::read_store(store);
    for (std::size_t offset = 0; offset < whole.size(); ++offset) {
        CAPTURE(offset);
        REQUIRE_THROWS_WITH(
            tls::read_jks_keys(store, whole.substr(0, offset), "secret"),
            Contains("it is a damaged JKS store: it ends inside the field at offset")
        );
        std::string changed = whole;
        changed[offset] = static_cast<char>(~changed[offset]);
        REQUIRE_THROWS_WITH(tls::read_jks_keys(store, changed, "secret"), Contains("damaged"));
    }
    CHECK(tls::read_jks_keys(store, whole + "\n", "secret").size() == 3);
}

TEST_CASE("java stores: a damaged certificate is named even without a password", "[tls]") {
    const tls::store_settings store = keytool_store("trust.jks", "");
    std::string content = tls::read_store(store);
    constexpr std::size_t type_and_length_size = 9;
    content[content.find("X.509") + type_and_length_size] = 'x';
    CHECK_THROWS_WITH(
        tls::read_jks_trust(store, content, ""), Contains("a certificate of the entry \"")
    );
}

TEST_CASE("java stores: outdated ciphers do not become available to TLS", "[tls]") {
    const bool was_available = OSSL_PROVIDER_available(nullptr, "legacy") == 1;
    CHECK(tls::load_own_identity(keytool_store("server-legacy.p12")).key != nullptr);
    CHECK((OSSL_PROVIDER_available(nullptr, "legacy") == 1) == was_available);
}

TEST_CASE("java stores: without the legacy provider the error has a conversion", "[tls]") {
    if (OSSL_PROVIDER_available(nullptr, "legacy") == 1) {
        return; // this machine's configuration of OpenSSL has loaded it already
    }
    const without_providers missing;
    const tls::store_settings store = keytool_store("server-legacy.p12");
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        Contains("legacy provider") &&
            Contains("keytool -importkeystore -srckeystore " + store.location)
    );
    CHECK(tls::load_own_identity(keytool_store("server.p12")).key != nullptr);
    CHECK(tls::load_own_identity(keytool_store("server.jks")).key != nullptr);
}

} // namespace conclave::test::java_stores
