#include "common/certificates/store.hpp"
#include "server/system/tls/context.hpp"
#include "test/support/certificates.hpp"

#include <catch2/catch.hpp>

#include <ctime>

using namespace conclave;
using namespace conclave::test;
using Catch::Contains;

namespace {

tls::settings settings_of(const public_key_infrastructure& keys) {
    tls::settings made;
    made.key_store.location = keys.key_store;
    made.trust_store.location = keys.trust_store;
    return made;
}

std::vector<std::string> cipher_suites_of(const tls::context& context) {
    std::vector<std::string> names;
    STACK_OF(SSL_CIPHER)* const all = SSL_CTX_get_ciphers(context.native());
    for (int index = 0; index < sk_SSL_CIPHER_num(all); ++index) {
        names.emplace_back(SSL_CIPHER_standard_name(sk_SSL_CIPHER_value(all, index)));
    }
    return names;
}

int verdict_on(const tls::context& made, const credentials& shown) {
    X509_STORE_CTX* const check = X509_STORE_CTX_new();
    X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(made.native()), shown.certificate(), nullptr);
    const bool is_accepted = X509_verify_cert(check) == 1;
    const int verdict = X509_STORE_CTX_get_error(check);
    X509_STORE_CTX_free(check);
    CHECK(is_accepted == (verdict == X509_V_OK));
    return verdict;
}

} // namespace

TEST_CASE("tls store: the content tells PEM and PKCS12 files apart and not the name", "[tls]") {
    const public_key_infrastructure keys;
    const std::string name = GENERATE("own.pem", "own.p12", "own.jks", "own.bcfks", "own");
    tls::store_settings store{keys.directory.write(name, keys.server.pkcs12("secret"))};
    store.password = "secret";
    CHECK(tls::load_own_identity(store).key != nullptr);
    CHECK(tls::load_trust(store).certificates.size() == 1);
    store = {keys.directory.write(name, keys.server.pem())};
    CHECK(tls::load_own_identity(store).key != nullptr);
    CHECK(tls::load_trust(store).certificates.size() == 1);
}

TEST_CASE("tls store: a PEM file is read however people save it", "[tls]") {
    const public_key_infrastructure keys;
    const std::string plain = keys.server.pem();
    std::string wide = "\xff\xfe"; // UTF-16 as Windows writes it
    std::string lines_of_windows;
    std::string indented;
    for (const char each : plain) {
        wide += {each, '\0'};
        lines_of_windows += each == '\n' ? std::string{"\r\n"} : std::string{each};
        indented += each == '\n' ? std::string{" \n\t  "} : std::string{each};
    }
    const std::vector<std::string> ways{
        wide,
        lines_of_windows,
        indented,
        "\xef\xbb\xbf" + plain,
        "subject=CN = server\n0 notes: the key of 2026\n\n" + plain,
    };
    for (const std::string& content : ways) {
        const tls::own_identity own =
            tls::load_own_identity({keys.directory.write("own.pem", content)});
        CHECK(X509_cmp(own.certificate.get(), keys.server.certificate()) == 0);
        CHECK(own.intermediates.empty());
    }
}

TEST_CASE("tls store: the key that belongs to a certificate is found among several", "[tls]") {
    const public_key_infrastructure keys;
    const std::string content = keys.stranger.key_pem() + keys.server.key_pem() +
                                keys.authority.certificate_pem() + keys.server.certificate_pem();
    const tls::own_identity own =
        tls::load_own_identity({keys.directory.write("own.pem", content)});
    CHECK(X509_cmp(own.certificate.get(), keys.server.certificate()) == 0);
    REQUIRE(own.intermediates.size() == 1);
    CHECK(X509_cmp(own.intermediates[0].get(), keys.authority.certificate()) == 0);
}

TEST_CASE("tls store: a damaged certificate does not end a trust store silently", "[tls]") {
    const public_key_infrastructure keys;
    std::string damaged = keys.alice.certificate_pem();
    damaged.erase(200, 5);
    const std::string content =
        keys.authority.certificate_pem() + damaged + keys.server.certificate_pem();
    CHECK_THROWS_WITH(
        tls::load_trust({keys.directory.write("trust.pem", content)}),
        Contains("trust.pem: certificate 2 in it is damaged")
    );
}

TEST_CASE("tls store: certificates behind the first one belong to the chain", "[tls]") {
    const public_key_infrastructure keys;
    const std::string chain = keys.server.pem() + keys.authority.certificate_pem();
    const tls::own_identity own =
        tls::load_own_identity({keys.directory.write("chain.pem", chain)});
    CHECK(own.intermediates.size() == 1);
    CHECK(X509_cmp(own.certificate.get(), keys.server.certificate()) == 0);
}

TEST_CASE("tls store: an error names the configuration keys", "[tls]") {
    const public_key_infrastructure keys;
    tls::store_settings store{"/none.pem", {}, {}, "ssl.keyStore"};
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        "cannot use /none.pem (ssl.keyStore.location): No such file or directory"
    );
    store.location = keys.directory.write("locked.pem", keys.server.key_pem("secret"));
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        Contains("set ssl.keyStore.password or ssl.keyStore.passwordPath")
    );
    store.password_file = "/none";
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        "cannot use /none (ssl.keyStore.passwordPath): No such file or directory"
    );
}

TEST_CASE("tls store: an encrypted key needs its password", "[tls]") {
    const public_key_infrastructure keys;
    tls::store_settings store{keys.directory.write(
        "locked.pem", keys.server.key_pem("secret") + keys.server.certificate_pem()
    )};
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        Contains("private key is encrypted, and no password is configured")
    );
    store.password = "wrong";
    CHECK_THROWS_WITH(
        tls::load_own_identity(store),
        Contains("private key cannot be read with the configured password")
    );
    store.password = "secret";
    CHECK(tls::load_own_identity(store).key != nullptr);
    store.password = "wrong";
    store.password_file = keys.directory.write("password", "secret\n");
    CHECK(tls::load_own_identity(store).key != nullptr);
}

TEST_CASE("tls store: what cannot be used is named with its reason", "[tls]") {
    const public_key_infrastructure keys;
    const auto own = [&](const std::string& content) {
        (void)tls::load_own_identity({keys.directory.write("own.pem", content)});
    };
    CHECK_THROWS_WITH(own(""), Contains("own.pem: it contains no private key"));
    CHECK_THROWS_WITH(own(keys.server.key_pem()), Contains("it contains no certificate"));
    CHECK_THROWS_WITH(
        own(keys.server.key_pem() + keys.alice.certificate_pem()),
        Contains("its private key does not match its certificate")
    );
    CHECK_THROWS_WITH(
        tls::load_trust({keys.directory.write("trust.pem", "nothing")}),
        Contains("trust.pem: it contains no certificate")
    );
    CHECK_THROWS_WITH(
        tls::load_own_identity({keys.directory.write("own.p12", "\x30\x82\x02\x02\x02")}),
        Contains("it is not a valid PKCS12 file")
    );
    CHECK_THROWS_WITH(
        tls::load_own_identity({keys.directory.file("missing.pem")}),
        Contains("missing.pem: No such file or directory")
    );
}

TEST_CASE("tls store: JCEKS and BCFKS are refused with a way to convert them", "[tls]") {
    const public_key_infrastructure keys;
    const auto read = [&](const std::string& content) {
        (void)tls::load_trust({keys.directory.write("trust.p12", content)});
    };
    CHECK_THROWS_WITH(
        read("\xce\xce\xce\xce and the rest"),
        Contains(
            "keytool -importkeystore -srcstoretype JCEKS -srckeystore " +
            keys.directory.file("trust.p12")
        )
    );
    CHECK_THROWS_WITH(read("\x30\x82\x01\x10\x30\x82"), Contains("-srcstoretype BCFKS"));
}

TEST_CASE("tls store: a certificate in binary form is refused with a way to convert it", "[tls]") {
    const public_key_infrastructure keys;
    unsigned char* octets = nullptr;
    const int size = i2d_X509(keys.authority.certificate(), &octets);
    const std::string content{reinterpret_cast<char*>(octets), static_cast<std::size_t>(size)};
    OPENSSL_free(octets);
    CHECK_THROWS_WITH(
        tls::load_trust({keys.directory.write("trust.der", content)}),
        Contains("openssl x509 -inform DER -in " + keys.directory.file("trust.der"))
    );
}

TEST_CASE("tls store: a damaged PKCS12 file or a wrong password is refused", "[tls]") {
    const public_key_infrastructure keys;
    const std::string whole = keys.server.pkcs12("secret");
    tls::store_settings store{keys.directory.write("own.p12", whole)};
    CHECK_THROWS_WITH(
        tls::load_own_identity(store), Contains("it has a password, and none is configured")
    );
    store.password = "wrong";
    CHECK_THROWS_WITH(
        tls::load_own_identity(store), Contains("own.p12: the configured password is wrong")
    );
    store = {keys.directory.write("cut.p12", whole.substr(0, whole.size() / 2))};
    CHECK_THROWS_WITH(tls::load_own_identity(store), Contains("it is not a valid PKCS12 file"));
}

TEST_CASE("tls context: protocols are those that are named", "[tls]") {
    const public_key_infrastructure keys;
    tls::settings from = settings_of(keys);
    const auto range = [&] {
        const tls::context made{from};
        return std::pair{
            SSL_CTX_get_min_proto_version(made.native()),
            SSL_CTX_get_max_proto_version(made.native())};
    };
    CHECK(range() == std::pair<long, long>{TLS1_2_VERSION, TLS1_3_VERSION});
    from.protocols = {"TLSv1.3"};
    CHECK(range() == std::pair<long, long>{TLS1_3_VERSION, TLS1_3_VERSION});
    from.protocols = {"TLSv1.3", "TLSv1.2"};
    CHECK(range() == std::pair<long, long>{TLS1_2_VERSION, TLS1_3_VERSION});
    from.protocols = {"SSLv3"};
    CHECK_THROWS_WITH(range(), Contains("the protocol SSLv3 is not supported"));
}

TEST_CASE("tls context: cipher suites have the names of Java or of OpenSSL", "[tls]") {
    const public_key_infrastructure keys;
    tls::settings from = settings_of(keys);
    for (const char* const name :
         {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"}) {
        from.cipher_suites = {name};
        const tls::context made{from};
        CHECK(cipher_suites_of(made).back() == "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
        CHECK(SSL_CTX_get_max_proto_version(made.native()) == TLS1_2_VERSION);
    }
    from.cipher_suites = {"TLS_AES_256_GCM_SHA384"};
    CHECK(SSL_CTX_get_min_proto_version(tls::context{from}.native()) == TLS1_3_VERSION);
    from.cipher_suites = {"TLS_AES_256_GCM_SHA384", "TLS_ROT13"};
    CHECK_THROWS_WITH(tls::context{from}, Contains("there is no cipher suite TLS_ROT13"));
}

TEST_CASE("tls context: a signaling value does not count as a cipher suite", "[tls]") {
    const public_key_infrastructure keys;
    tls::settings from = settings_of(keys);
    const std::string signal = GENERATE("TLS_EMPTY_RENEGOTIATION_INFO_SCSV", "TLS_FALLBACK_SCSV");
    from.cipher_suites = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", signal};
    const tls::context made{from};
    CHECK(SSL_CTX_get_max_proto_version(made.native()) == TLS1_2_VERSION);
    CHECK(made.warnings().empty());
    from.cipher_suites = {signal};
    CHECK_THROWS_WITH(
        tls::context{from}, Contains("there is no cipher suite that OpenSSL can use")
    );
}

TEST_CASE("tls context: a cipher suite that only Java has is left out with a warning", "[tls]") {
    const public_key_infrastructure keys;
    tls::settings from = settings_of(keys);
    const std::string retired =
        GENERATE("TLS_ECDH_RSA_WITH_AES_128_GCM_SHA256", "SSL_RSA_WITH_3DES_EDE_CBC_SHA");
    from.cipher_suites = {retired, "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"};
    const tls::context made{from};
    CHECK(SSL_CTX_get_max_proto_version(made.native()) == TLS1_2_VERSION);
    REQUIRE(made.warnings().size() == 1);
    CHECK_THAT(made.warnings()[0], Contains("does not offer the cipher suite " + retired));
    from.cipher_suites = {retired};
    CHECK_THROWS_WITH(
        tls::context{from}, Contains("there is no cipher suite that OpenSSL can use")
    );
}

TEST_CASE("tls context: revocation is checked by lists that are there", "[tls]") {
    const public_key_infrastructure keys;
    tls::settings from = settings_of(keys);
    from.checks_revocation = true;
    CHECK_THROWS_WITH(tls::context{from}, Contains("contains no revocation list"));
    (void)keys.directory.write(
        "trust.pem", keys.authority.certificate_pem() + keys.authority.revocation_pem({&keys.alice})
    );
    const tls::context made{from};
    CHECK(verdict_on(made, keys.alice) == X509_V_ERR_CERT_REVOKED);
    CHECK(verdict_on(made, keys.server) == X509_V_OK);
}

TEST_CASE("tls context: an authority in the trust store needs no list of its issuer", "[tls]") {
    const public_key_infrastructure keys;
    const credentials between{{{{"CN", "between"}}, "", true}, &keys.authority};
    const credentials bob{for_subject("bob"), &between};
    const credentials eve{for_subject("eve"), &between};
    tls::settings from = settings_of(keys);
    from.checks_revocation = true;
    (void
    )keys.directory.write("trust.pem", between.certificate_pem() + between.revocation_pem({&eve}));
    const tls::context made{from};
    CHECK(verdict_on(made, bob) == X509_V_OK);
    CHECK(verdict_on(made, eve) == X509_V_ERR_CERT_REVOKED);
    CHECK(verdict_on(made, keys.server) != X509_V_OK);
}

TEST_CASE("tls context: the signature tells two CAs with one name apart", "[tls]") {
    const public_key_infrastructure keys;
    const credentials earlier{{{{"CN", "company"}}, "", true}};
    const credentials renewed{{{{"CN", "company"}}, "", true}};
    const credentials forged{{{{"CN", "company"}}, "", true}};
    const credentials revoked{for_subject("revoked"), &renewed};
    tls::settings from = settings_of(keys);
    from.checks_revocation = GENERATE(false, true);
    keys.directory.write(
        "trust.pem",
        earlier.certificate_pem() + renewed.certificate_pem() + earlier.revocation_pem({}) +
            renewed.revocation_pem({&revoked})
    );
    const tls::context made{from};
    CHECK(verdict_on(made, credentials{for_subject("first"), &earlier}) == X509_V_OK);
    CHECK(verdict_on(made, credentials{for_subject("second"), &renewed}) == X509_V_OK);
    CHECK(verdict_on(made, credentials{for_subject("third"), &forged}) != X509_V_OK);
    CHECK((verdict_on(made, revoked) == X509_V_ERR_CERT_REVOKED) == from.checks_revocation);
}

TEST_CASE("tls context: an authority without a list accepts nobody", "[tls]") {
    const public_key_infrastructure keys;
    const credentials between{{{{"CN", "between"}}, "", true}, &keys.authority};
    tls::settings from = settings_of(keys);
    from.checks_revocation = true;
    (void)keys.directory.write(
        "trust.pem",
        between.certificate_pem() + keys.authority.certificate_pem() + between.revocation_pem({})
    );
    CHECK(verdict_on(tls::context{from}, keys.alice) == X509_V_ERR_UNABLE_TO_GET_CRL);
}

TEST_CASE("tls context: an expired CA counts only if the listener depends on it", "[tls]") {
    const public_key_infrastructure keys;
    const credentials expired{{{{"CN", "expired"}}, "", true, true}};
    const credentials orphan{for_subject("orphan"), &expired};
    const auto has_expired_ca = [&](const credentials& own, const std::string& trusted) {
        keys.directory.write("server.pem", own.pem());
        keys.directory.write("trust.pem", trusted);
        return tls::context{settings_of(keys)}.expiry().authority_s.value() < std::time(nullptr);
    };
    const std::string both = expired.certificate_pem() + keys.authority.certificate_pem();
    CHECK_FALSE(has_expired_ca(keys.server, both));
    CHECK(has_expired_ca(orphan, both));
    CHECK(has_expired_ca(keys.server, expired.certificate_pem()));
}
