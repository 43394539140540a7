/// The SASL mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper uses it: both sides prove that they know a
/// password, and the traffic after the login is not protected. The caller supplies the randomness.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "conclave/sasl.hpp"

namespace conclave::sasl {

/// Longer tokens are rejected (RFC 2831, 2.1.2).
inline constexpr std::size_t digest_md5_token_size_max = 4096;

/// Names the server in a login. The defaults are those of ZooKeeper's client port on every host.
struct digest_md5_target {
    bytes service = "zookeeper";
    bytes host = "zk-sasl-md5"; ///< a server also uses it as its realm
};

/// The client sends an empty token, answers the challenge, and checks the proof of the server.
class digest_md5_client final : public exchange {
public:
    /// `user` and `password` are UTF-8. `nonce` is a random text that no other login uses.
    digest_md5_client(bytes user, bytes password, bytes nonce, digest_md5_target target = {});

    [[nodiscard]] outcome next(bytes_view token) override;

private:
    [[nodiscard]] outcome answer(bytes_view challenge);
    [[nodiscard]] outcome check_server(bytes_view token) const;

    bytes user_;
    bytes password_;
    bytes nonce_;
    digest_md5_target target_;
    bool has_begun_ = false;
    std::optional<bytes> server_proof_; ///< expected, once the challenge is answered
};

/// Passwords by user name, both in UTF-8.
using password_table = std::map<bytes, bytes, std::less<>>;

/// The server answers any first token with a challenge, and checks the response. An unknown user
/// and a wrong password take the same steps and give the same reason.
class digest_md5_server final : public exchange {
public:
    /// `passwords` must outlive this. `nonce` is a random text that no other login uses.
    digest_md5_server(const password_table& passwords, bytes nonce, digest_md5_target target = {})
        : passwords_(passwords), nonce_(std::move(nonce)), target_(std::move(target)) {}

    [[nodiscard]] outcome next(bytes_view token) override;

private:
    [[nodiscard]] outcome check_client(bytes_view response) const;

    const password_table& passwords_;
    bytes nonce_;
    digest_md5_target target_;
    bool has_begun_ = false;
};

} // namespace conclave::sasl
