#include "test/bench/tls_filter.hpp"

#include "test/bench/failure.hpp"

#include <openssl/err.h>

#include <array>

namespace conclave::bench {

tls_filter::tls_filter(const std::string& authority_file) {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{
        SSL_CTX_new(TLS_client_method()), SSL_CTX_free};
    if (SSL_CTX_load_verify_file(context.get(), authority_file.c_str()) != 1) {
        throw failure{"cannot load the certificate in " + authority_file};
    }
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set_mode(context.get(), SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    constexpr std::array<unsigned char, 3> protocols{2, 'h', '2'};
    SSL_CTX_set_alpn_protos(context.get(), protocols.data(), protocols.size());
    session_.reset(SSL_new(context.get()));
    SSL_set_bio(session_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(session_.get());
}

void tls_filter::encrypt(bytes_view plain, bytes& to) {
    unsent_ += plain;
    if (std::size_t size = 0; !unsent_.empty()) {
        check(SSL_write_ex(session_.get(), unsent_.data(), unsent_.size(), &size));
        unsent_.erase(0, size);
    }
    BIO* const records = SSL_get_wbio(session_.get());
    char* begin = nullptr;
    const auto size = static_cast<std::size_t>(BIO_get_mem_data(records, &begin));
    to.append(begin, size);
    static_cast<void>(BIO_reset(records));
}

bytes_view tls_filter::decrypt(bytes_view records) {
    BIO_write(SSL_get_rbio(session_.get()), records.data(), static_cast<int>(records.size()));
    received_.clear();
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> part{};
    for (int outcome = 1; outcome == 1;) {
        std::size_t size = 0;
        outcome = SSL_read_ex(session_.get(), part.data(), part.size(), &size);
        check(outcome);
        received_.append(part.data(), size);
    }
    return received_;
}

/// The server's last reply may arrive together with its goodbye. The socket reports the end.
void tls_filter::check(int outcome) const {
    const int error = SSL_get_error(session_.get(), outcome);
    if (outcome != 1 && error != SSL_ERROR_WANT_READ && error != SSL_ERROR_ZERO_RETURN) {
        const char* const reason = ERR_reason_error_string(ERR_get_error());
        ERR_clear_error();
        throw connection_failure{
            std::string{"TLS has ended: "} + (reason != nullptr ? reason : "closed by the server")};
    }
}

} // namespace conclave::bench
