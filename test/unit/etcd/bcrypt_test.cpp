#include "server/ports/etcd/bcrypt.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

TEST_CASE("bcrypt: a hash fits its password only and has a salt", "[etcd][auth]") {
    const bytes password = GENERATE(bytes{}, bytes{"pässword"}, bytes(1000, 'x'));
    const bytes hash = hash_password(password, 4);
    CHECK(verify_password(password, hash));
    CHECK_FALSE(verify_password("y" + password, hash));
    CHECK(hash != hash_password(password, 4));
}

TEST_CASE("bcrypt: a zero byte does not cut a password short", "[etcd][auth]") {
    constexpr bytes_view with_zero{"a\0b", 3};
    CHECK(hash_password(with_zero, 4).empty());
    CHECK_FALSE(verify_password(with_zero, hash_password("a", 4)));
}

TEST_CASE("bcrypt: no password fits a hash that is malformed or would take hours", "[etcd][auth]") {
    CHECK_FALSE(verify_password("", ""));
    CHECK_FALSE(verify_password("", "$2a$04$" + bytes(53, '!')));
    CHECK_FALSE(verify_password("a", hash_password("a", 4).replace(4, 2, "31")));
}

} // namespace conclave::etcd
