/// Gives any bytes to all parsers of SASL: JAAS files, name rules, principals, and the tokens of
/// DIGEST-MD5 in both directions. MIT's library parses those of Kerberos.
#include "server/ports/sasl/name_mapping.hpp"
#include "server/ports/sasl/server_section.hpp"

#include <conclave/assert.hpp>

#include <cstddef>
#include <cstdint>

namespace {

using namespace conclave;

void try_as_jaas_file(bytes_view input) {
    const auto modules = jaas::read_section(input, "Server");
    if (modules) {
        const auto section = sasl::interpret(*modules);
        CONCLAVE_ASSERT(section || section.error().line != 0);
    } else {
        CONCLAVE_ASSERT(modules.error().text.find('\n') == bytes::npos);
    }
}

/// Arbitrary rules are only parsed: a regular expression may take any time.
void try_as_rules_and_name(bytes_view input) {
    const auto rules = configuration::name_rules::parse(input);
    CONCLAVE_ASSERT(rules || rules.error().find('\n') == bytes::npos);
    static const sasl::name_mapping names = [] {
        configuration::sasl_options options;
        options.name_rules = "RULE:[2:$1@$0](.*@R)s/@.*//g DEFAULT";
        options.removes_realm = true;
        return sasl::name_mapping{options, "R"};
    }();
    const auto id = names.id_of(input);
    CONCLAVE_ASSERT(!id || *id == input || input.ends_with("@R"));
}

void try_as_tokens(bytes_view input) {
    const sasl::password_table users{{"bob", "bobpw"}};
    sasl::digest_md5_server server{users, "abc"};
    sasl::digest_md5_client client{"bob", "bobpw", "def"};
    CONCLAVE_ASSERT(server.next(input) && client.next(""));
    const sasl::outcome verdict = server.next(input);
    CONCLAVE_ASSERT(!verdict || verdict->name == "bob");
    if (client.next(input)) {
        const sasl::outcome last = client.next(input);
        CONCLAVE_ASSERT(!last || last->is_complete);
    }
}

/// Any name and password survive quoting and the conversion of character sets.
void try_as_credentials(bytes_view input) {
    const bytes user = 'u' + bytes{input.substr(0, 100)};
    const sasl::password_table users{{user, bytes{input}}};
    sasl::digest_md5_server server{users, "abc"};
    sasl::digest_md5_client client{user, bytes{input}, "def"};
    const sasl::outcome challenge = server.next(*client.next("")->token);
    const sasl::outcome verdict = server.next(*client.next(*challenge->token)->token);
    CONCLAVE_ASSERT(verdict->name == user && client.next(*verdict->token)->is_complete);
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const bytes_view input(reinterpret_cast<const char*>(data), size);
    try_as_jaas_file(input);
    try_as_rules_and_name(input);
    try_as_tokens(input);
    try_as_credentials(input);
    return 0;
}
