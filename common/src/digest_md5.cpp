#include "conclave/digest_md5.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>

#include "conclave/identity.hpp"
#include "conclave/text.hpp"

namespace conclave::sasl {

namespace {

// ---- tokens ----

/// The `name=value` pairs of a token, with the names in lower case.
class directives {
public:
    /// Returns nothing if the token is too long, is malformed or repeats a name.
    static std::optional<directives> parse(bytes_view rest) {
        if (rest.size() > digest_md5_token_size_max) {
            return std::nullopt;
        }
        directives found;
        for (skip(rest, ", \t\r\n"); !rest.empty(); skip(rest, ", \t\r\n")) {
            const std::size_t sign = rest.find_first_of("=,\"");
            if (sign == 0 || sign == bytes_view::npos || rest[sign] != '=') {
                return std::nullopt;
            }
            const bytes name = text::lower_case(text::trim(rest.substr(0, sign)));
            rest.remove_prefix(sign + 1);
            const std::optional<bytes> value = take_value(rest);
            if (!value || !found.values_.emplace(name, *value).second) {
                return std::nullopt;
            }
        }
        return found;
    }

    [[nodiscard]] std::optional<bytes_view> find(bytes_view name) const {
        const auto at = values_.find(name);
        return at == values_.end() ? std::nullopt : std::optional<bytes_view>{at->second};
    }

    /// Returns an empty value for a missing name.
    [[nodiscard]] bytes_view operator[](bytes_view name) const { return find(name).value_or(""); }

private:
    static void skip(bytes_view& rest, bytes_view characters) {
        rest.remove_prefix(std::min(rest.find_first_not_of(characters), rest.size()));
    }

    static std::optional<bytes> take_value(bytes_view& rest) {
        skip(rest, " \t\r\n");
        if (!rest.starts_with('"')) {
            const bytes_view word = rest.substr(0, rest.find(','));
            rest.remove_prefix(word.size());
            return bytes{text::trim(word)};
        }
        bytes value;
        for (std::size_t at = 1; at < rest.size(); ++at) {
            if (rest[at] == '"') {
                rest.remove_prefix(at + 1);
                skip(rest, " \t\r\n");
                return rest.empty() || rest.front() == ',' ? std::optional{value} : std::nullopt;
            }
            if (rest[at] == '\\' && at + 1 < rest.size()) {
                ++at;
            }
            value += rest[at];
        }
        return std::nullopt;
    }

    std::map<bytes, bytes, std::less<>> values_;
};

bytes in_quotes(bytes_view value) {
    bytes written = "\"";
    for (const char each : value) {
        if (each == '"' || each == '\\') {
            written += '\\';
        }
        written += each;
    }
    return written + '"';
}

bytes uri_of(const digest_md5_target& target) {
    return target.service + '/' + target.host;
}

// ---- character sets ----

/// A text is hashed as ISO 8859-1 if all its characters exist there (RFC 2831, 2.1.2.1).
bytes latin1_if_possible(bytes_view utf8) {
    bytes converted;
    for (std::size_t at = 0; at < utf8.size(); ++at) {
        unsigned code = static_cast<unsigned char>(utf8[at]);
        if (code >= 0x80) {
            const unsigned second = ++at < utf8.size() ? static_cast<unsigned char>(utf8[at]) : 0U;
            if ((code & 0xfeU) != 0xc2 || (second & 0xc0U) != 0x80) {
                return bytes{utf8};
            }
            code = ((code & 0x03U) << 6U) | (second & 0x3fU);
        }
        converted += static_cast<char>(code);
    }
    return converted;
}

bytes utf8_of_latin1(bytes_view latin1) {
    bytes converted;
    for (const char each : latin1) {
        const unsigned code = static_cast<unsigned char>(each);
        if (code < 0x80) {
            converted += each;
        } else {
            converted += static_cast<char>(0xc0U | (code >> 6U));
            converted += static_cast<char>(0x80U | (code & 0x3fU));
        }
    }
    return converted;
}

// ---- proofs ----

constexpr const char* md5_is_disabled = "the configuration of OpenSSL disables MD5; use Kerberos";

/// Returns null if OpenSSL does not offer MD5, as in FIPS mode.
const EVP_MD* md5_method() {
    static const EVP_MD* const method = EVP_MD_fetch(nullptr, "MD5", nullptr);
    return method;
}

bytes md5(bytes_view data) {
    constexpr std::size_t hash_size = 16;
    bytes hash(hash_size, '\0');
    auto* const into = reinterpret_cast<unsigned char*>(hash.data());
    const int status = EVP_Digest(data.data(), data.size(), into, nullptr, md5_method(), nullptr);
    CONCLAVE_ASSERT(status == 1);
    return hash;
}

bytes md5_in_hex(bytes_view data) {
    constexpr bytes_view digits = "0123456789abcdef";
    bytes written;
    for (const char each : md5(data)) {
        written += digits[static_cast<unsigned char>(each) / digits.size()];
        written += digits[static_cast<unsigned char>(each) % digits.size()];
    }
    return written;
}

struct proof_inputs {
    bytes_view user;
    bytes_view realm;
    bytes_view password;
    bytes_view server_nonce;
    bytes_view client_nonce;
    bytes_view uri;
    std::optional<bytes_view> claimed_name{}; ///< authzid: it is hashed, and has no other effect
};

struct proofs {
    bytes of_client;
    bytes of_server;
};

/// Computes `response` (RFC 2831, 2.1.2.1) and `rspauth` (2.1.3).
proofs compute_proofs(const proof_inputs& from) {
    const bytes key =
        md5(latin1_if_possible(from.user) + ':' + latin1_if_possible(from.realm) + ':' +
            latin1_if_possible(from.password));
    bytes a1 = fmt::format("{}:{}:{}", key, from.server_nonce, from.client_nonce);
    if (from.claimed_name) {
        a1 += fmt::format(":{}", *from.claimed_name);
    }
    const bytes prefix = fmt::format(
        "{}:{}:00000001:{}:auth:", md5_in_hex(a1), from.server_nonce, from.client_nonce
    );
    return {
        md5_in_hex(prefix + md5_in_hex(fmt::format("AUTHENTICATE:{}", from.uri))),
        md5_in_hex(prefix + md5_in_hex(fmt::format(":{}", from.uri)))};
}

/// Returns the name of the first directive of a response that is missing or has a wrong value.
std::optional<bytes_view>
wrong_directive(const directives& response, bytes_view nonce, const digest_md5_target& target) {
    const std::pair<bytes_view, bool> checks[] = {
        {"username", !response["username"].empty()},
        {"realm", response["realm"] == target.host},
        {"nonce", response["nonce"] == nonce},
        {"cnonce", !response["cnonce"].empty()},
        {"nc", response.find("nc").value_or("00000001") == "00000001"},
        {"qop", response.find("qop").value_or("auth") == "auth"},
        {"charset", text::lower_case(response.find("charset").value_or("utf-8")) == "utf-8"},
        {"digest-uri",
         text::lower_case(response["digest-uri"]) == text::lower_case(uri_of(target))},
        {"response", !response["response"].empty()}};
    for (const auto& [name, is_right] : checks) {
        if (!is_right) {
            return name;
        }
    }
    return std::nullopt;
}

} // namespace

// ---- client ----

digest_md5_client::digest_md5_client(
    bytes user, bytes password, bytes nonce, digest_md5_target target
)
    : user_(std::move(user))
    , password_(std::move(password))
    , nonce_(std::move(nonce))
    , target_(std::move(target)) {}

outcome digest_md5_client::next(bytes_view token) {
    if (md5_method() == nullptr) {
        return unexpected{md5_is_disabled};
    }
    if (!std::exchange(has_begun_, true)) {
        return step{.token = bytes{}};
    }
    return server_proof_ ? check_server(token) : answer(token);
}

outcome digest_md5_client::answer(bytes_view challenge) {
    const std::optional<directives> offered = directives::parse(challenge);
    if (!offered || (*offered)["nonce"].empty() || (*offered)["algorithm"] != "md5-sess") {
        return unexpected{"the server sent no DIGEST-MD5 challenge: it has no SASL, or it uses "
                          "another mechanism"};
    }
    const auto protections = text::split(offered->find("qop").value_or("auth"), ',');
    if (std::find(protections.begin(), protections.end(), "auth") == protections.end()) {
        return unexpected{"the server requires a SASL security layer, which is not supported"};
    }
    const bool is_utf8 = offered->find("charset").has_value();
    const bytes_view realm = (*offered)["realm"];
    const bytes_view server_nonce = (*offered)["nonce"];
    const bytes uri = uri_of(target_);
    const proofs computed = compute_proofs({user_, realm, password_, server_nonce, nonce_, uri});
    server_proof_ = computed.of_server;
    return step{
        .token = fmt::format(
            "{}username={},realm={},nonce={},nc=00000001,cnonce={},digest-uri={},response={},"
            "qop=auth",
            is_utf8 ? "charset=utf-8," : "",
            in_quotes(is_utf8 ? user_ : latin1_if_possible(user_)),
            in_quotes(realm),
            in_quotes(server_nonce),
            in_quotes(nonce_),
            in_quotes(uri),
            computed.of_client
        )};
}

outcome digest_md5_client::check_server(bytes_view token) const {
    const std::optional<directives> shown = directives::parse(token);
    if (!shown || !equal_in_constant_time((*shown)["rspauth"], *server_proof_)) {
        return unexpected{"the server did not confirm the password; check user and password"};
    }
    return step{.is_complete = true};
}

// ---- server ----

outcome digest_md5_server::next(bytes_view token) {
    if (md5_method() == nullptr) {
        return unexpected{md5_is_disabled};
    }
    if (std::exchange(has_begun_, true)) {
        return check_client(token);
    }
    return step{
        .token = fmt::format(
            "realm={},nonce={},charset=utf-8,algorithm=md5-sess",
            in_quotes(target_.host),
            in_quotes(nonce_)
        )};
}

outcome digest_md5_server::check_client(bytes_view response) const {
    const std::optional<directives> parsed = directives::parse(response);
    if (!parsed) {
        return unexpected{"the token is not a DIGEST-MD5 response"};
    }
    const directives& sent = *parsed;
    if (const auto wrong = wrong_directive(sent, nonce_, target_)) {
        return unexpected{fmt::format("{} is missing or wrong in the DIGEST-MD5 response", *wrong)};
    }
    bytes user = sent.find("charset") ? bytes{sent["username"]} : utf8_of_latin1(sent["username"]);
    const auto entry = passwords_.find(user);
    const bool is_known = entry != passwords_.end();
    const proofs computed = compute_proofs(
        {.user = user,
         .realm = target_.host,
         .password = is_known ? bytes_view{entry->second} : "placeholder",
         .server_nonce = nonce_,
         .client_nonce = sent["cnonce"],
         .uri = sent["digest-uri"],
         .claimed_name = sent.find("authzid")}
    );
    if (!equal_in_constant_time(sent["response"], computed.of_client) || !is_known) {
        return unexpected{fmt::format("unknown user or wrong password: {}", text::printable(user))};
    }
    return step{"rspauth=" + computed.of_server, true, std::move(user)};
}

} // namespace conclave::sasl
