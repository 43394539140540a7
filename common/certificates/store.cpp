#include "common/certificates/store.hpp"

#include "common/certificates/jks.hpp"
#include "common/certificates/key_choice.hpp"
#include "common/certificates/namesakes.hpp"
#include "common/certificates/pkcs12.hpp"
#include "common/certificates/store_file.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>
#include <cctype>
#include <stdexcept>
#include <utility>

namespace conclave::tls {

namespace {

enum class store_format { pem, pkcs12, jks, jceks, bcfks, der_certificate };

/// The content decides. Since Java 9, keytool writes PKCS12 by default even into a file named
/// `.jks`, and Java's compatibility mode reads either format whichever type is configured.
store_format format_of(std::string_view content) {
    constexpr char sequence = 0x30; // tags of ASN.1
    constexpr char integer = 0x02;
    if (content.starts_with("\xfe\xed\xfe\xed")) {
        return store_format::jks;
    }
    if (content.starts_with("\xce\xce\xce\xce")) {
        return store_format::jceks;
    }
    // A length of 128 bytes or more, as every store has: a text may begin with the same tag, '0'.
    if (content.size() < 2 || content[0] != sequence || (content[1] & 0x80) == 0) {
        return store_format::pem;
    }
    // The second byte gives the size of the length, which is 0 if the end is marked instead.
    const std::size_t first = 2 + static_cast<std::size_t>(content[1] & 0x7f);
    if (first >= content.size() || content[first] == integer) {
        return store_format::pkcs12;
    }
    const auto* at = reinterpret_cast<const unsigned char*>(content.data());
    const certificate_pointer certificate{
        d2i_X509(nullptr, &at, static_cast<long>(content.size()))};
    (void)take_error_text();
    return certificate == nullptr ? store_format::bcfks : store_format::der_certificate;
}

[[noreturn]] void refuse_java_store(const store_settings& store, std::string_view type) {
    fail(
        store,
        fmt::format(
            "only Java can read {0} stores; convert it with: keytool -importkeystore -srcstoretype "
            "{0} -srckeystore {1} -deststoretype PKCS12 -destkeystore store.p12",
            type,
            store.location
        )
    );
}

bio_pointer reader_of(std::string_view content) {
    return bio_pointer{BIO_new_mem_buf(content.data(), static_cast<int>(content.size()))};
}

struct asked_password {
    std::string text;
    std::function<std::string()> ask;
    bool was_asked_for = false;
};

/// Replaces the callback of OpenSSL, with which a server would prompt on its terminal.
int give_password(char* into, int size_max, int, void* password) {
    auto& known = *static_cast<asked_password*>(password);
    if (!std::exchange(known.was_asked_for, true) && known.text.empty() && known.ask) {
        known.text = known.ask();
    }
    if (known.text.size() > static_cast<std::size_t>(size_max)) {
        return -1;
    }
    known.text.copy(into, known.text.size());
    return static_cast<int>(known.text.size());
}

/// The text of a PEM file without the blanks around its lines, which OpenSSL does not expect.
std::string pem_text_of(const store_settings& store, const std::string& content) {
    constexpr std::string_view blanks = " \t\r\f\v\x1a";
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf"; // of each concatenated file
    const std::string text = text_of(store, content);
    const char line_end = text.find('\n') == std::string::npos ? '\r' : '\n';
    std::string lines;
    for (std::size_t begin = 0; begin < text.size();) {
        const std::size_t end = std::min(text.find(line_end, begin), text.size());
        std::string_view line = std::string_view{text}.substr(begin, end - begin);
        line.remove_prefix(line.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
        line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
        line = line.substr(0, line.find_last_not_of(blanks) + 1);
        lines.append(line).push_back('\n');
        begin = end + 1;
    }
    return lines;
}

/// All objects of one kind in a PEM file, in their order; others are passed over.
template <class Pointer, auto Read>
std::vector<Pointer>
read_all(const store_settings& store, const std::string& content, std::string_view kind) {
    const bio_pointer from = reader_of(content);
    std::vector<Pointer> all;
    while (Pointer next{Read(from.get(), nullptr, nullptr, nullptr)}) {
        all.push_back(std::move(next));
    }
    const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    const std::string why = take_error_text();
    if (!is_end) {
        fail(store, fmt::format("{} {} in it is damaged ({})", kind, all.size() + 1, why));
    }
    return all;
}

std::vector<certificate_pointer>
read_certificates(const store_settings& store, const std::string& content) {
    // This reader also takes a TRUSTED CERTIFICATE, with the uses that it allows and rejects.
    return read_all<certificate_pointer, PEM_read_bio_X509_AUX>(store, content, "certificate");
}

[[noreturn]] void refuse_key(const store_settings& store, bool was_locked, const std::string& why) {
    if (was_locked && store.password.empty() && store.password_file.empty() &&
        !store.ask_for_password) {
        fail(
            store,
            "its private key is encrypted, and no password is configured: " + password_advice(store)
        );
    }
    const char* const with_password =
        store.ask_for_password ? " with the given password" : " with the configured password";
    fail(
        store,
        fmt::format("its private key cannot be read{} ({})", was_locked ? with_password : "", why)
    );
}

/// The private keys of a PEM file, in their order.
std::vector<key_pointer> read_keys(const store_settings& store, std::string_view content) {
    constexpr std::string_view mark = "-----BEGIN ";
    std::vector<key_pointer> all;
    for (std::size_t at = content.find(mark); at != std::string_view::npos;
         at = content.find(mark, at + 1)) {
        const std::string_view label = content.substr(at, content.find('\n', at) - at);
        if ((at != 0 && content[at - 1] != '\n') || !label.ends_with("PRIVATE KEY-----")) {
            continue;
        }
        asked_password password{password_of(store), store.ask_for_password};
        key_pointer key{PEM_read_bio_PrivateKey(
            reader_of(content.substr(at)).get(), nullptr, &give_password, &password
        )};
        const std::string why = take_error_text();
        if (key == nullptr) {
            refuse_key(store, password.was_asked_for, why);
        }
        all.push_back(std::move(key));
    }
    return all;
}

/// Makes the first certificate that one of the keys belongs to the own one. Without such a pair,
/// the first of each kind stay together, for the caller to refuse.
own_identity pair_up(std::vector<key_pointer> keys, std::vector<certificate_pointer> all) {
    own_identity found;
    std::size_t own = 0;
    std::size_t key = 0;
    for (std::size_t index = all.size() * keys.size(); index-- > 0;) {
        const std::size_t certificate_index = index / keys.size();
        const std::size_t key_index = index % keys.size();
        if (X509_check_private_key(all[certificate_index].get(), keys[key_index].get()) == 1) {
            own = certificate_index;
            key = key_index;
        }
    }
    (void)take_error_text(); // of the pairs that do not match
    if (!keys.empty()) {
        found.key = std::move(keys[key]);
    }
    if (!all.empty()) {
        found.certificate = std::move(all[own]);
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(own));
    }
    found.intermediates = std::move(all);
    return found;
}

std::vector<key_pointer> read_key_file(const store_settings& store) {
    store_settings of_key{store.key_file, store.password, store.password_file};
    of_key.ask_for_password = store.ask_for_password;
    std::vector<key_pointer> keys = read_keys(of_key, pem_text_of(of_key, read_store(of_key)));
    if (keys.empty()) {
        fail(of_key, "it contains no private key in PEM format");
    }
    return keys;
}

own_identity parse_pem(const store_settings& store, const std::string& content) {
    const std::string lines = pem_text_of(store, content);
    const bool is_one_file = store.key_file.empty() || store.key_file == store.location;
    std::vector<key_pointer> keys = is_one_file ? read_keys(store, lines) : read_key_file(store);
    return pair_up(std::move(keys), read_certificates(store, lines));
}

own_identity parse_pem_chain(const store_settings& store, const std::string& content) {
    try {
        return parse_pem(store, content);
    } catch (const std::runtime_error&) { // if the key is not the cause, this throws again
        return pair_up({}, read_certificates(store, pem_text_of(store, content)));
    }
}

trust parse_pem_trust(const store_settings& store, const std::string& content) {
    const std::string lines = pem_text_of(store, content);
    return {
        read_certificates(store, lines),
        read_all<revocation_pointer, PEM_read_bio_X509_CRL>(store, lines, "revocation list")};
}

/// Calls the reader of the store's format.
template <class Pem, class Binary>
auto load(const store_settings& from, Pem read_pem, Binary read_pkcs12, Binary read_jks) {
    const std::string content = read_store(from);
    switch (format_of(content)) {
    case store_format::pkcs12:
        return read_pkcs12(from, content, password_of(from));
    case store_format::jks:
        return read_jks(from, content, password_of(from));
    case store_format::jceks:
        refuse_java_store(from, "JCEKS");
    case store_format::bcfks:
        refuse_java_store(from, "BCFKS");
    case store_format::der_certificate:
        fail(
            from,
            fmt::format(
                "it is a single certificate in binary form; convert it with: openssl x509 -inform "
                "DER -in {} -out certificate.pem",
                from.location
            )
        );
    case store_format::pem:
        break;
    }
    return read_pem(from, content);
}

/// Returns at least one entry, whose members are null if the store has no key.
template <class Pem>
std::vector<own_identity> load_sorted_entries(const store_settings& from, Pem read_pem, role as) {
    const auto read_one = [read_pem](const store_settings& store, const std::string& content) {
        std::vector<own_identity> one;
        one.push_back(read_pem(store, content));
        return one;
    };
    std::vector<own_identity> entries = load(from, read_one, read_pkcs12_keys, read_jks_keys);
    sort_by_suitability(entries, as);
    if (entries.empty()) {
        entries.emplace_back();
    }
    return entries;
}

} // namespace

std::vector<own_identity> load_key_entries(const store_settings& from, role as) {
    std::vector<own_identity> entries = load_sorted_entries(from, parse_pem, as);
    const own_identity& found = entries.front();
    if (found.key == nullptr) {
        fail(from, "it contains no private key");
    }
    if (found.certificate == nullptr) {
        fail(from, "it contains no certificate");
    }
    if (X509_check_private_key(found.certificate.get(), found.key.get()) != 1) {
        (void)take_error_text();
        fail(
            from,
            from.key_file.empty()
                ? "its private key does not match its certificate"
                : fmt::format("the private key in {} does not match its certificate", from.key_file)
        );
    }
    std::erase_if(entries, [](const own_identity& each) { return each.certificate == nullptr; });
    return entries;
}

own_identity load_own_identity(const store_settings& from, role as) {
    return std::move(load_key_entries(from, as).front());
}

own_identity load_chain(const store_settings& from) {
    own_identity found =
        std::move(load_sorted_entries(from, parse_pem_chain, role::client).front());
    if (found.certificate == nullptr) {
        fail(from, "it contains no certificate");
    }
    if (found.key && X509_check_private_key(found.certificate.get(), found.key.get()) != 1) {
        (void)take_error_text();
        found.key.reset();
    }
    return found;
}

key_pointer load_key(const store_settings& from) {
    return std::move(read_key_file(from).front());
}

trust load_trust(const store_settings& from) {
    trust found = load(from, parse_pem_trust, read_pkcs12_trust, read_jks_trust);
    if (found.certificates.empty()) {
        fail(from, "it contains no certificate");
    }
    return found;
}

std::vector<revocation_pointer> load_revocations(const std::string& path) {
    const store_settings from{path};
    const std::string content = read_store(from);
    std::vector<revocation_pointer> found;
    const auto* at = reinterpret_cast<const unsigned char*>(content.data());
    const auto* const end = at + content.size();
    while (revocation_pointer next{d2i_X509_CRL(nullptr, &at, end - at)}) {
        found.push_back(std::move(next));
    }
    (void)take_error_text(); // the end of the file, or PEM
    if (!found.empty() && !std::all_of(at, end, ::isspace)) {
        fail(from, "its last revocation list is damaged");
    }
    if (found.empty() && format_of(content) == store_format::pem) {
        found = parse_pem_trust(from, content).revocations;
    }
    if (found.empty()) {
        fail(from, "it contains no revocation list in DER or PEM");
    }
    return found;
}

void use_identity(SSL_CTX* to, const own_identity& own, const std::string& path) {
    const std::string what = "use " + path;
    must(!own.certificate || SSL_CTX_use_certificate(to, own.certificate.get()) == 1, what);
    must(!own.key || SSL_CTX_use_PrivateKey(to, own.key.get()) == 1, what);
    for (const certificate_pointer& each : own.intermediates) {
        must(SSL_CTX_add1_chain_cert(to, each.get()) == 1, what);
    }
}

bool try_add_trust(X509_STORE* to, const trust& whom) {
    choose_by_signature(to);
    const auto add_certificate = [to](const certificate_pointer& each) {
        return X509_STORE_add_cert(to, each.get()) == 1;
    };
    const auto add_list = [to](const revocation_pointer& each) {
        return X509_STORE_add_crl(to, each.get()) == 1;
    };
    return std::all_of(whom.certificates.begin(), whom.certificates.end(), add_certificate) &&
           std::all_of(whom.revocations.begin(), whom.revocations.end(), add_list);
}

std::vector<std::string> files_of(const store_settings& store) {
    std::vector<std::string> files;
    for (const std::string& each : {store.location, store.password_file, store.key_file}) {
        if (!each.empty()) {
            files.push_back(each);
        }
    }
    return files;
}

} // namespace conclave::tls
