#include "server/disk/archive/sha256.hpp"

#include <openssl/evp.h>

#include <new>

namespace conclave::archive {

sha256::sha256() : context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
    if (!context_ || EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) != 1) {
        throw std::bad_alloc{};
    }
}

void sha256::add(bytes_view part) {
    EVP_DigestUpdate(context_.get(), part.data(), part.size());
}

bytes sha256::finish() {
    bytes hash(size, '\0');
    EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(hash.data()), nullptr);
    return hash;
}

bool has_valid_checksum(bytes_view file) {
    if (!has_checksum(file)) {
        return false;
    }
    sha256 hash;
    hash.add(file.substr(0, file.size() - sha256::size));
    return file.ends_with(hash.finish());
}

} // namespace conclave::archive
