/// The tokens with which etcd clients prove their login.
#pragma once

#include "server/core/etcd/kv/state/access_table.hpp"

#include <chrono>
#include <cstdint>
#include <unordered_map>

#include "conclave/identity.hpp"
#include "conclave/types.hpp"

namespace conclave::etcd {

/// A token looks like one of etcd: 16 letters, a dot and a number. The number says when it was
/// issued and to whom, and the letters are a signature with the secret of the ensemble. So every
/// member can verify it, also after a restart, and a login writes nothing into the log.
///
/// A token expires when it was neither issued nor used at this member within its time to live.
/// Times are milliseconds of the wall clock. Owner: `key_calls`; core thread only.
class login_tokens {
public:
    /// `access` must outlive this.
    login_tokens(const kv::access_table& access, std::chrono::milliseconds time_to_live)
        : access_(access), time_to_live_ms_(time_to_live.count()) {}

    /// Precondition: the user exists.
    [[nodiscard]] bytes issue(const secret& key, bytes_view user, std::int64_t now_ms) const;

    struct owner {
        bytes_view caller; ///< encoded; valid until the next `use`
        bool is_expired = false;
    };

    /// Finds the owner, and extends the life of a token that has not expired. `kv::check_login`
    /// decides whether the login has been ended since.
    [[nodiscard]] owner use(const secret& key, bytes_view token, std::int64_t now_ms);

    /// Returns the name of the user to whom the token was issued; empty if it cannot be verified.
    [[nodiscard]] bytes name_in(const secret& key, bytes_view token) const;

private:
    /// Further tokens are verified at each use, and their life is not extended.
    static constexpr std::size_t known_count_max = 100'000;

    struct known_token {
        bytes caller;
        std::int64_t used_ms{};
    };

    [[nodiscard]] bytes letters_for(const secret& key, bytes_view number, bytes_view user) const;
    [[nodiscard]] std::optional<known_token> verify(const secret& key, bytes_view token) const;
    void forget_expired(std::int64_t now_ms);

    [[nodiscard]] bool is_expired(const known_token& which, std::int64_t now_ms) const {
        return now_ms - which.used_ms > time_to_live_ms_;
    }

    struct token_hash : std::hash<bytes_view> {
        using is_transparent = void;
    };

    const kv::access_table& access_;
    std::int64_t time_to_live_ms_;
    std::unordered_map<bytes, known_token, token_hash, std::equal_to<>> known_;
    known_token verified_last_;
    std::int64_t swept_ms_ = 0;
};

} // namespace conclave::etcd
