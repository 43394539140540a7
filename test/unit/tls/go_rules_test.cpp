/// The program `etcd` accepts the certificates that Go accepts, and no others.
#include "server/system/tls/trial.hpp"
#include "test/support/certificates.hpp"

#include <catch2/catch.hpp>
#include <openssl/x509v3.h>

namespace conclave::test::go_rules {

namespace {

/// @return the reason of the refusal
std::string
try_out(const std::string& own, const std::string& trusted, bool as_go, const char* host = "") {
    const scratch_directory files;
    tls::settings made;
    made.key_store.location = files.write("own.pem", own);
    made.trust_store.location = files.write("trust.pem", trusted);
    made.has_go_rules = as_go;
    const tls::context keys{made};
    return tls::try_handshake(keys, keys, host);
}

certificate_request authority_named(const std::string& name) {
    return {{{"CN", name}}, "", true};
}

} // namespace

TEST_CASE("Go's rules: certificates that OpenSSL refuses are accepted", "[tls]") {
    const credentials authority{authority_named("etcd")};
    const credentials namesake{authority_named("etcd")};
    std::string trusted = authority.certificate_pem();
    certificate_request request = for_subject("member");
    const char* host = "";
    bool is_as_in_java = false; // then every listener accepts it
    SECTION("with the subject of the authority") {
        request = for_subject("etcd");
    }
    SECTION("of the second authority of a name") {
        trusted = namesake.certificate_pem() + trusted;
        is_as_in_java = true;
    }
    SECTION("without the usage for signatures") {
        request.extensions = {{NID_key_usage, "dataEncipherment"}};
    }
    SECTION("for any usage") {
        request.extensions = {{NID_ext_key_usage, "anyExtendedKeyUsage"}};
    }
    SECTION("with a short wildcard") {
        request.alternative_names = "DNS:*.etcd";
        host = "M1.etcd.";
    }
    const credentials own{request, &authority};
    CHECK(try_out(own.pem(), trusted, true, host).empty());
    CHECK(try_out(own.pem(), trusted, false, host).empty() == is_as_in_java);
}

TEST_CASE("Go's rules: a chain may have an intermediate authority", "[tls]") {
    const credentials root{authority_named("root")};
    certificate_request middle = authority_named("middle");
    bool is_valid = false;
    SECTION("that may sign") {
        is_valid = true;
    }
    SECTION("but none that is not a authority") {
        middle.is_authority = false;
    }
    SECTION("but none that has expired") {
        middle.is_expired = true;
    }
    SECTION("but none that may not sign") {
        middle.extensions = {{NID_key_usage, "digitalSignature"}};
    }
    SECTION("but none for other names") {
        middle.extensions = {{NID_name_constraints, "permitted;DNS:example.org"}};
    }
    const credentials intermediate{middle, &root};
    certificate_request request = for_subject("member");
    request.extensions = {{NID_ext_key_usage, "anyExtendedKeyUsage"}};
    const credentials own{request, &intermediate};
    CHECK(
        try_out(own.pem() + intermediate.certificate_pem(), root.certificate_pem(), true).empty() ==
        is_valid
    );
}

TEST_CASE("Go's rules: wrong certificates are refused", "[tls]") {
    const credentials authority{authority_named("etcd")};
    const credentials namesake{authority_named("etcd")};
    certificate_request request = for_subject("etcd");
    request.alternative_names = "DNS:*.etcd";
    const credentials* issuer = &authority;
    const char* host = "";
    SECTION("of an untrusted authority with a trusted name") {
        issuer = &namesake;
    }
    SECTION("signed by itself") {
        issuer = nullptr;
    }
    SECTION("expired") {
        request.is_expired = true;
    }
    SECTION("only for servers") {
        request.extensions = {{NID_ext_key_usage, "serverAuth"}};
    }
    SECTION("only for clients") {
        request.extensions = {{NID_ext_key_usage, "clientAuth"}};
    }
    SECTION("for another host") {
        host = GENERATE("a.b.etcd", "etcd", "m1.etcd.org");
    }
    const credentials own{request, issuer};
    CHECK_FALSE(
        try_out(own.pem() + namesake.certificate_pem(), authority.certificate_pem(), true, host)
            .empty()
    );
}

} // namespace conclave::test::go_rules
