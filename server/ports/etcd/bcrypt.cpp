#include "server/ports/etcd/bcrypt.hpp"

#include <conclave/identity.hpp>

#include <array>
#include <charconv>
#include <crypt.h>
#include <memory>

namespace conclave::etcd {

namespace {

/// `setting`: the variant, cost and salt, with which each hash begins.
bytes run_bcrypt(bytes_view password, const char* setting) {
    constexpr std::size_t significant_size = 72;
    const bytes phrase{password.substr(0, significant_size)};
    if (phrase.find('\0') != bytes::npos) {
        return {}; // the library would ignore the rest
    }
    const auto memory = std::make_unique<crypt_data>();
    const char* const hash = crypt_rn(phrase.c_str(), setting, memory.get(), sizeof(crypt_data));
    return hash != nullptr ? bytes{hash} : bytes{};
}

/// The library also knows other methods. A hash of bcrypt begins like "$2a$10$", with its cost.
bool is_affordable_bcrypt(bytes_view hash) {
    constexpr std::size_t hash_size = 60;
    if (hash.size() != hash_size || !hash.starts_with("$2")) {
        return false;
    }
    const bytes_view digits = hash.substr(4, 2);
    int cost = 0;
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), cost);
    return parsed.ec == std::errc{} && cost <= bcrypt_cost_max;
}

} // namespace

bytes hash_password(bytes_view password, int cost) {
    std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> memory{};
    const char* const setting = crypt_gensalt_rn(
        "$2b$",
        static_cast<unsigned long>(cost),
        nullptr,
        0,
        memory.data(),
        CRYPT_GENSALT_OUTPUT_SIZE
    );
    return setting != nullptr ? run_bcrypt(password, setting) : bytes{};
}

bool verify_password(bytes_view password, const bytes& hash) {
    return is_affordable_bcrypt(hash) &&
           equal_in_constant_time(run_bcrypt(password, hash.c_str()), hash);
}

} // namespace conclave::etcd
