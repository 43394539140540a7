#include "conclave/identity.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <memory>

#include "conclave/jute.hpp"
#include "conclave/signature.hpp"

namespace conclave {

namespace {

const unsigned char* octets(bytes_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

} // namespace

signature sign(const secret& key, bytes_view message) {
    signature hash{};
    unsigned int size = 0;
    HMAC(
        EVP_sha256(),
        key.data(),
        static_cast<int>(key.size()),
        octets(message),
        message.size(),
        hash.data(),
        &size
    );
    return hash;
}

bytes base64(bytes_view data) {
    bytes encoded;
    append_base64(encoded, data);
    return encoded;
}

void append_base64(bytes& to, bytes_view data) {
    const std::size_t before = to.size();
    to.resize(before + (data.size() + 2) / 3 * 4 + 1); // OpenSSL appends a zero byte
    const int size = EVP_EncodeBlock(
        reinterpret_cast<unsigned char*>(to.data() + before),
        octets(data),
        static_cast<int>(data.size())
    );
    to.resize(before + static_cast<std::size_t>(size));
}

std::optional<bytes> base64_decoded(bytes_view text) {
    constexpr int padding_max = 2;
    for (int count = 0; count < padding_max && text.ends_with('='); ++count) {
        text.remove_suffix(1);
    }
    if (text.ends_with('=')) {
        return std::nullopt;
    }
    bytes padded{text};
    padded.append((4 - text.size() % 4) % 4, '=');
    bytes decoded(padded.size() / 4 * 3, '\0');
    const int size = EVP_DecodeBlock(
        reinterpret_cast<unsigned char*>(decoded.data()),
        octets(padded),
        static_cast<int>(padded.size())
    );
    const auto padding = std::ssize(padded) - std::ssize(text);
    if (size < padding) {
        return std::nullopt;
    }
    decoded.resize(static_cast<std::size_t>(size - padding));
    // OpenSSL skips white space, and takes "=" anywhere.
    return base64(decoded) == padded ? std::optional{std::move(decoded)} : std::nullopt;
}

bytes digest_id(bytes_view credentials, const char* algorithm) {
    const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> method{
        EVP_MD_fetch(nullptr, algorithm, nullptr), &EVP_MD_free};
    if (method == nullptr) {
        return {};
    }
    std::array<char, EVP_MAX_MD_SIZE> hash{};
    unsigned int size = 0;
    const int succeeded = EVP_Digest(
        credentials.data(),
        credentials.size(),
        reinterpret_cast<unsigned char*>(hash.data()),
        &size,
        method.get(),
        nullptr
    );
    if (succeeded != 1) {
        return {};
    }
    bytes id{credentials.substr(0, credentials.find(':'))};
    id += ':';
    id += base64({hash.data(), size});
    return id;
}

bytes session_password(const secret& key, session_id id) {
    bytes message;
    jute::writer{message}(id);
    const signature hash = sign(key, message);
    constexpr std::size_t password_size = 16;
    return {reinterpret_cast<const char*>(hash.data()), password_size};
}

cluster_id cluster_id_of(const secret& key) {
    // Longer than a session id, so that it can be nobody's password.
    const signature hash = sign(key, "conclave cluster");
    cluster_id id{};
    std::copy_n(hash.begin(), id.size(), id.begin());
    return id;
}

bool equal_in_constant_time(bytes_view left, bytes_view right) {
    return left.size() == right.size() &&
           CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

} // namespace conclave
