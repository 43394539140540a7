#include "server/core/etcd/service/users/login_tokens.hpp"

#include "server/core/etcd/kv/messages/caller.hpp"

#include <fmt/format.h>

#include <charconv>

#include "conclave/jute.hpp"
#include "conclave/signature.hpp"

namespace conclave::etcd {

namespace {

constexpr std::size_t token_letter_count = 16; ///< 91 bits

/// The number consists of the time, the revision of the user's password, and that of the login.
/// The first two have so many digits.
constexpr std::size_t token_field_size = 13;

/// Anything but digits gives a number for which the signature does not fit.
std::uint64_t token_field(bytes_view digits) {
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
}

} // namespace

bytes login_tokens::issue(const secret& key, bytes_view user, std::int64_t now_ms) const {
    const bytes number = fmt::format(
        "{0:0{3}}{1:0{3}}{2}",
        now_ms,
        access_.find_user(user)->password_revision,
        access_.revision(),
        token_field_size
    );
    return fmt::format("{}.{}", letters_for(key, number, user), number);
}

/// Name and hash are signed too: after a restore, another user may get the same revision.
bytes login_tokens::letters_for(const secret& key, bytes_view number, bytes_view user) const {
    constexpr bytes_view alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    bytes message = "etcd token";
    jute::writer{message}(number, user, access_.find_user(user)->password_hash);
    const signature proof = sign(key, message);
    bytes letters;
    for (std::size_t index = 0; index < token_letter_count; ++index) {
        letters += alphabet[(proof[2 * index] * 256U + proof[2 * index + 1]) % alphabet.size()];
    }
    return letters;
}

std::optional<login_tokens::known_token>
login_tokens::verify(const secret& key, bytes_view token) const {
    if (token.size() <= token_letter_count + 2 * token_field_size ||
        token[token_letter_count] != '.') {
        return std::nullopt;
    }
    const bytes_view letters = token.substr(0, token_letter_count);
    const bytes_view number = token.substr(token_letter_count + 1);
    const std::uint64_t issued_ms = token_field(number.substr(0, token_field_size));
    const std::uint64_t password_revision =
        token_field(number.substr(token_field_size, token_field_size));
    const std::uint64_t login_revision = token_field(number.substr(2 * token_field_size));
    const bytes_view user = access_.name_by_password_revision(password_revision);
    if (user.empty() || login_revision > access_.revision() ||
        !equal_in_constant_time(letters, letters_for(key, number, user))) {
        return std::nullopt;
    }
    return known_token{
        kv::encode(kv::caller{user, login_revision}), static_cast<std::int64_t>(issued_ms)};
}

login_tokens::owner login_tokens::use(const secret& key, bytes_view token, std::int64_t now_ms) {
    auto found = known_.find(token);
    if (found == known_.end()) {
        std::optional<known_token> verified = verify(key, token);
        if (!verified) {
            return {kv::caller_with_invalid_token};
        }
        forget_expired(now_ms);
        verified_last_ = *std::move(verified);
        found = known_.size() < known_count_max ? known_.emplace(token, verified_last_).first
                                                : known_.end();
    }
    known_token& used = found != known_.end() ? found->second : verified_last_;
    if (is_expired(used, now_ms)) {
        return {used.caller, true};
    }
    used.used_ms = now_ms;
    return {used.caller};
}

bytes login_tokens::name_in(const secret& key, bytes_view token) const {
    if (const auto found = known_.find(token); found != known_.end()) {
        return bytes{kv::user_name(found->second.caller)};
    }
    return bytes{kv::user_name(verify(key, token).value_or(known_token{}).caller)};
}

void login_tokens::forget_expired(std::int64_t now_ms) {
    if (std::abs(now_ms - swept_ms_) > time_to_live_ms_) {
        swept_ms_ = now_ms;
        std::erase_if(known_, [&](const auto& each) { return is_expired(each.second, now_ms); });
    }
}

} // namespace conclave::etcd
