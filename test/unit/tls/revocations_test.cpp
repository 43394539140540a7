#include "server/system/tls/revocations.hpp"
#include "server/system/tls/session.hpp"
#include "server/system/tls/trial.hpp"
#include "test/support/certificates.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <array>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

using namespace conclave;
using namespace conclave::test;
using Catch::Matchers::Contains;

namespace {

std::string fingerprint(const credentials& of) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    X509_digest(of.certificate(), EVP_sha256(), hash.data(), nullptr);
    return fmt::format("{:02x}", fmt::join(hash, ""));
}

/// A server with a registry, and the keys of its clients.
struct revoking_server {
    revoking_server() {
        configured.key_store.location = keys.key_store;
        configured.trust_store.location = keys.trust_store;
        configured.revoked = &revoked;
        configured.listener = "one";
    }

    [[nodiscard]] tls::context client(const std::string& key_store) const {
        tls::settings made;
        made.key_store.location = keys.directory.write("client.pem", key_store);
        made.trust_store.location = keys.trust_store;
        return tls::context{made};
    }

    [[nodiscard]] std::string refusal_of(const std::string& key_store) const {
        return tls::try_handshake(client(key_store), tls::context{configured}, "");
    }

    void reload() { revoked.replace_lists(configured.listener, tls::context{configured}.lists()); }

    public_key_infrastructure keys;
    tls::revocations revoked;
    tls::settings configured;
};

/// An idle connection, after a handshake of TLS 1.3.
class idle_link {
public:
    idle_link(const tls::context& of_dialer, const tls::context& of_acceptor) {
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets_.data()) == 0);
        dialer.emplace(of_dialer, sockets_[0], tls::session::side::dialer);
        acceptor.emplace(of_acceptor, sockets_[1], tls::session::side::acceptor);
        for (int round = 0; round < 2; ++round) {
            static_cast<void>(dialer->shake_hands());
            outcome = acceptor->shake_hands();
        }
    }

    ~idle_link() {
        dialer.reset();
        acceptor.reset();
        ::close(sockets_[0]);
        ::close(sockets_[1]);
    }

    idle_link(const idle_link&) = delete;
    idle_link& operator=(const idle_link&) = delete;

    [[nodiscard]] bool is_shut_down() const {
        pollfd asked{sockets_[1], 0, 0};
        return ::poll(&asked, 1, 0) == 1 && (asked.revents & POLLHUP) != 0;
    }

    std::optional<tls::session> dialer;
    std::optional<tls::session> acceptor;
    tls::progress outcome{}; ///< of the acceptor's handshake

private:
    std::array<int, 2> sockets_{};
};

/// Returns the key store with the certificate's signature (r, s) changed to (r, -s).
std::string with_negated_signature(const credentials& of) {
    const tls::certificate_pointer copy{X509_dup(of.certificate())};
    const ASN1_BIT_STRING* signature = nullptr;
    X509_get0_signature(&signature, nullptr, copy.get());
    const unsigned char* at = signature->data;
    ECDSA_SIG* const pair = d2i_ECDSA_SIG(nullptr, &at, signature->length);
    EC_GROUP* const curve = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    auto* const s = const_cast<BIGNUM*>(ECDSA_SIG_get0_s(pair));
    BN_sub(s, EC_GROUP_get0_order(curve), s);
    unsigned char* negated = nullptr;
    const int size = i2d_ECDSA_SIG(pair, &negated);
    ASN1_STRING_set0(const_cast<ASN1_BIT_STRING*>(signature), negated, size);
    EC_GROUP_free(curve);
    ECDSA_SIG_free(pair);
    const tls::bio_pointer out{BIO_new(BIO_s_mem())};
    PEM_write_bio_X509(out.get(), copy.get());
    char* text = nullptr;
    const long text_size = BIO_get_mem_data(out.get(), &text);
    return of.key_pem() + std::string(text, text + text_size);
}

} // namespace

TEST_CASE("tls revocations: a fingerprint ends open connections and new handshakes", "[tls]") {
    revoking_server server;
    const tls::context served{server.configured};
    idle_link of_alice{server.client(server.keys.alice.pem()), served};
    idle_link of_another{server.client(server.keys.server.pem()), served};
    REQUIRE(of_alice.dialer->write_some("unread").size == 6);
    server.revoked.replace({std::string(64, 'f'), fingerprint(server.keys.alice), "0"});
    CHECK(of_alice.is_shut_down());
    std::array<char, 16> into{};
    CHECK(of_alice.acceptor->read_some(into).is == tls::progress::failed);
    CHECK(of_alice.acceptor->failure() == "its certificate was revoked");
    CHECK_FALSE(of_another.is_shut_down());
    CHECK_THAT(server.refusal_of(server.keys.alice.pem()), Contains("certificate revoked"));
    server.revoked.replace({});
    CHECK(server.refusal_of(server.keys.alice.pem()).empty());
}

TEST_CASE(
    "tls revocations: a dialer leaves a revoked server even if it verifies nothing", "[tls]"
) {
    revoking_server server;
    server.configured.authentication = GENERATE(tls::client_auth::need, tls::client_auth::none);
    const tls::context dialing{server.configured};
    const tls::context other = server.client(server.keys.alice.pem());
    const idle_link before{dialing, other};
    REQUIRE(before.outcome == tls::progress::done);
    server.revoked.replace({fingerprint(server.keys.alice)});
    CHECK(before.is_shut_down());
    CHECK_THAT(tls::try_handshake(dialing, other, ""), Contains("revoked"));
}

TEST_CASE("tls revocations: a released socket is left alone", "[tls]") {
    revoking_server server;
    idle_link link{server.client(server.keys.alice.pem()), tls::context{server.configured}};
    link.acceptor->release_socket();
    server.revoked.replace({fingerprint(server.keys.alice)});
    CHECK_FALSE(link.is_shut_down());
}

TEST_CASE("tls revocations: another form of the signature does not help", "[tls]") {
    revoking_server server;
    const credentials middle{{{{"CN", "middle"}}, "", true}, &server.keys.authority};
    certificate_request request = for_subject("bob");
    server.configured.has_go_rules = GENERATE(false, true);
    if (server.configured.has_go_rules) { // OpenSSL refuses this, and Go accepts it
        request.extensions = {
            {NID_key_usage, "dataEncipherment,digitalSignature"},
            {NID_ext_key_usage, "anyExtendedKeyUsage"}};
    }
    const credentials bob{request, &middle};
    const std::string changed = with_negated_signature(bob) + middle.certificate_pem();
    REQUIRE(changed != bob.pem() + middle.certificate_pem());
    REQUIRE(server.refusal_of(changed).empty());
    server.revoked.replace({fingerprint(GENERATE(false, true) ? middle : bob)});
    CHECK_THAT(server.refusal_of(changed), Contains("certificate revoked"));
}

TEST_CASE("tls revocations: a new CRL ends the connections of its listener", "[tls]") {
    revoking_server server;
    const public_key_infrastructure& keys = server.keys;
    const auto write_list = [&keys](const std::vector<const credentials*>& revoked) {
        const std::string list = keys.authority.revocation_pem(revoked);
        return keys.directory.write("list.pem", keys.authority.certificate_pem() + list);
    };
    if (GENERATE(false, true)) {
        server.configured.conditions.revocation_file = write_list({});
    } else {
        server.configured.revocation_stores = {{write_list({})}};
    }
    const tls::context earlier{server.configured};
    tls::settings of_other_port = server.configured;
    of_other_port.listener = "other";
    const tls::context alice = server.client(keys.alice.pem());
    const idle_link of_alice{alice, earlier};
    const idle_link at_other_port{alice, tls::context{of_other_port}};
    const idle_link of_another{server.client(keys.server.pem()), earlier};
    write_list({&keys.alice});
    server.reload();
    CHECK(of_alice.is_shut_down());
    CHECK_FALSE(at_other_port.is_shut_down());
    CHECK_FALSE(of_another.is_shut_down());
    CHECK_THAT(server.refusal_of(keys.alice.pem()), Contains("certificate revoked"));
    // This handshake has begun before the reload.
    CHECK(idle_link{alice, earlier}.outcome == tls::progress::failed);
}

TEST_CASE("tls revocations: the CRL of another CA with the same name revokes nothing", "[tls]") {
    revoking_server server;
    const public_key_infrastructure& keys = server.keys;
    const credentials namesake{{{{"CN", keys.directory.file("authority")}}, "", true}};
    server.configured.revocation_stores = {{keys.directory.write(
        "other.pem", namesake.certificate_pem() + namesake.revocation_pem({&keys.alice})
    )}};
    CHECK(server.refusal_of(keys.alice.pem()).empty());
}
