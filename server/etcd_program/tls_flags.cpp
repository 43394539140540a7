#include "server/etcd_program/tls_flags.hpp"

#include "server/daemon/tls_settings.hpp"
#include "server/etcd_program/directory/private_files.hpp"
#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/system/tls/context.hpp"
#include "server/system/tls/self_signed.hpp"
#include "server/system/tls/trial.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace conclave::as_etcd {

namespace {

/// The file with the authorities that Go trusts if no other is named.
std::string system_authorities() {
    if (const char* const named = std::getenv("SSL_CERT_FILE");
        named != nullptr && *named != '\0') {
        return named;
    }
    for (const char* each :
         {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
        if (std::filesystem::exists(each)) {
            return each;
        }
    }
    return "/etc/ssl/certs/ca-certificates.crt";
}

/// The flags for clients, or those for members.
struct tls_side {
    std::string prefix; ///< of most flags
    std::string name;   ///< begins the other flags; the folder of a self-signed certificate
    std::vector<std::string> url_flags;

    [[nodiscard]] std::string flag(std::string_view rest) const {
        return prefix + std::string{rest};
    }

    [[nodiscard]] bool is_self_signed(const given_flags& flags) const {
        return flags.is_on(flag("auto-tls")) && !flags.has(flag("cert-file")) &&
               !flags.has(flag("key-file"));
    }
};

tls_side side_of_clients() {
    return {"", "client", {"listen-client-urls", "listen-client-http-urls"}};
}

tls_side side_of_members() {
    return {"peer-", "peer", {"listen-peer-urls"}};
}

std::vector<std::string> protocols_of(const given_flags& flags) {
    const std::string lowest = flags.text("tls-min-version", "TLS1.2");
    const std::string highest = flags.text("tls-max-version", "TLS1.3");
    for (const auto& [flag, value] :
         {std::pair{"tls-min-version", lowest}, {"tls-max-version", highest}}) {
        if ((value != "TLS1.2" && value != "TLS1.3") || lowest > highest) {
            refuse_start(
                "{}: use TLS1.2 or TLS1.3, and no minimum above the maximum", flags.origin(flag)
            );
        }
    }
    return {"TLSv" + lowest.substr(3), "TLSv" + highest.substr(3)};
}

/// In Go the list has no effect on TLS 1.3, while here a version without a suite is closed.
std::vector<std::string> suites_of(const given_flags& flags) {
    std::vector<std::string> suites = text::parse_words(flags.text("cipher-suites"));
    if (suites.empty()) { // those of Go, which all have forward secrecy
        for (const char* cipher :
             {"AES_128_GCM_SHA256",
              "AES_256_GCM_SHA384",
              "CHACHA20_POLY1305",
              "AES_128_CBC_SHA",
              "AES_256_CBC_SHA"}) {
            suites.push_back(std::string{"TLS_ECDHE_ECDSA_WITH_"} + cipher);
            suites.push_back(std::string{"TLS_ECDHE_RSA_WITH_"} + cipher);
        }
    }
    // OpenSSL no longer has these.
    std::erase_if(suites, [](const std::string& each) {
        return each.find("_3DES_") != std::string::npos || each.find("_RC4_") != std::string::npos;
    });
    for (std::string& each : suites) {
        each += each.ends_with("_WITH_CHACHA20_POLY1305") ? "_SHA256" : "";
    }
    for (const char* each :
         {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}) {
        if (std::ranges::find(suites, each) == suites.end()) {
            suites.emplace_back(each);
        }
    }
    return suites;
}

/// A template with unset variables gives ",", which must not allow all names.
std::vector<std::string> allowed_names(const given_flags& flags, const std::string& flag) {
    std::vector<std::string> names = parse_list(flags.text(flag));
    if (flags.has(flag) && names.empty()) {
        refuse_start("{} has no name; list the allowed names, or remove it", flags.origin(flag));
    }
    return names;
}

tls::certificate_conditions conditions_of(const given_flags& flags, const tls_side& side) {
    return {
        allowed_names(flags, side.name + "-cert-allowed-cn"),
        allowed_names(flags, side.name + "-cert-allowed-hostname"),
        flags.text(side.name + "-crl-file")};
}

/// A listener for this machine alone is a deliberate exception, such as for probes.
bool is_local(const url& listener) {
    const std::string& host = listener.at.host;
    return !listener.socket_path.empty() || host.starts_with("127.") || host == "::1" ||
           host == "localhost";
}

/// Upstream etcd starts with these flags even if connections can avoid them.
void refuse_idle_flags(const given_flags& flags, const tls_side& side, tls::client_auth asks) {
    bool has_tls = false;
    bool has_open_plaintext = false;
    for (const std::string& flag : side.url_flags) {
        for (const url& each : flags.urls(flag, {})) {
            has_tls |= each.is_secure;
            has_open_plaintext |= !each.is_secure && !is_local(each);
        }
    }
    const auto refuse = [&](const std::string& flag) {
        refuse_start(
            "{} does not protect this member, because a {} can connect without a certificate; use "
            "https in --{} and set --{}, or remove the flag",
            flags.origin(flag),
            side.name,
            side.url_flags.front(),
            side.flag("trusted-ca-file")
        );
    };
    const bool all_need_certificates =
        has_tls && asks == tls::client_auth::need && !has_open_plaintext;
    for (const char* each : {"-cert-allowed-cn", "-cert-allowed-hostname", "-crl-file"}) {
        if (flags.has(side.name + each) && !all_need_certificates) {
            refuse(side.name + each);
        }
    }
    // An http URL beside an https URL is how clients move to TLS.
    if (flags.is_on(side.flag("client-cert-auth")) && !has_tls && has_open_plaintext) {
        refuse(side.flag("client-cert-auth"));
    }
}

/// @return true if the other side must show a certificate
bool set_side(const given_flags& flags, const tls_side& side, configuration::tls_options& into) {
    into.is_from_flags = true;
    into.has_go_rules = true;
    into.conditions = conditions_of(flags, side);
    into.protocols = protocols_of(flags);
    into.cipher_suites = suites_of(flags);
    if (side.is_self_signed(flags)) {
        const std::string folder = data_directory_of(flags) + "/fixtures/" + side.name;
        into.key_store.location = folder + "/cert.pem";
        into.key_store.key_file = folder + "/key.pem";
    }
    if (into.key_store.location.empty() || into.key_store.key_file.empty()) {
        refuse_start(
            "an https or unixs URL needs --{0}cert-file and --{0}key-file, or --{0}auto-tls",
            side.prefix
        );
    }
    const bool has_authorities = !into.trust_store.location.empty();
    if (!has_authorities) {
        into.trust_store.location = system_authorities();
    }
    return has_authorities || flags.is_on(side.flag("client-cert-auth"));
}

void set_member_tls(const given_flags& flags, configuration::settings& into) {
    const tls_side side = side_of_members();
    const bool needs_certificate = set_side(flags, side, into.quorum_tls);
    const bool verifies = !side.is_self_signed(flags);
    if (needs_certificate && !verifies) {
        refuse_start(
            "{} cannot be combined with --peer-client-cert-auth or --peer-trusted-ca-file, which "
            "etcd ignores then: no authority signs those certificates; remove these flags, or use "
            "--peer-cert-file",
            flags.origin("peer-auto-tls")
        );
    }
    into.quorum_tls.authentication = needs_certificate ? tls::client_auth::need
                                     : verifies        ? tls::client_auth::want
                                                       : tls::client_auth::none;
    into.quorum_tls.verifies_host_name = verifies;
    into.quorum_tls.verifies_client_host_name =
        needs_certificate && !flags.is_on("peer-skip-client-san-verification");
    if (flags.has("peer-client-cert-file") != flags.has("peer-client-key-file")) {
        refuse_start("--peer-client-cert-file and --peer-client-key-file need each other");
    }
    into.named.dialing_keys.location = flags.text("peer-client-cert-file");
    into.named.dialing_keys.key_file = flags.text("peer-client-key-file");
}

void write_self_signed(
    const given_flags& flags, const tls::store_settings& to, const std::vector<url>& urls
) {
    if (std::filesystem::exists(to.location) && std::filesystem::exists(to.key_file)) {
        return;
    }
    constexpr std::int64_t year_count_max = 1000;
    const std::int64_t year_count = flags.number("self-signed-cert-validity", 1);
    if (year_count < 1 || year_count > year_count_max) {
        refuse_start("{}: use 1 to 1000 years", flags.origin("self-signed-cert-validity"));
    }
    std::vector<std::string> hosts;
    hosts.reserve(urls.size());
    for (const url& each : urls) {
        hosts.push_back(each.at.host);
    }
    const tls::key_and_certificate made =
        tls::make_self_signed(hosts, static_cast<int>(year_count));
    write_private_file(to.key_file, made.key);
    write_private_file(to.location, made.certificate);
}

/// Only warns: the other members may trust other authorities.
void warn_of_refusal(const given_flags& flags, const configuration::settings& configured) {
    const std::string failure = try_own_member_keys(flags, configured);
    if (!failure.empty()) {
        log(log_level::warning,
            "other members with the same flags will refuse the certificate of this one: {}. It "
            "must be unexpired, be valid for servers and clients, have its chain to an authority "
            "of --peer-trusted-ca-file in the file, name the host of "
            "--initial-advertise-peer-urls, and pass --peer-cert-allowed-* and --peer-crl-file",
            failure);
    }
}

void prepare_member_keys(const given_flags& flags, const configuration::settings& configured) {
    const tls::settings members = peer_tls_settings(configured).value();
    if (side_of_members().is_self_signed(flags)) {
        write_self_signed(
            flags, members.key_store, flags.urls("listen-peer-urls", default_peer_url)
        );
    }
    warn_of_refusal(flags, configured);
}

/// A member that listens only with http uses its keys for members that have changed to https. It
/// starts without them too, because those members dial it.
void prepare_optional_member_keys(const given_flags& flags, configuration::settings& configured) {
    try {
        configured.quorum_ports_are_unified = true;
        set_member_tls(flags, configured);
        prepare_member_keys(flags, configured);
    } catch (const std::runtime_error& problem) {
        configured.quorum_ports_are_unified = false;
        log(log_level::warning, "this member cannot dial peer URLs with https: {}", problem.what());
    }
}

} // namespace

std::string
try_own_member_keys(const given_flags& flags, const configuration::settings& configured) {
    tls::settings files = peer_tls_settings(configured).value();
    const tls::context of_acceptor{files};
    if (!configured.named.dialing_keys.location.empty()) {
        files.key_store = configured.named.dialing_keys;
    }
    const std::vector<url> urls = flags.urls("initial-advertise-peer-urls", {});
    const bool checks_host = configured.quorum_tls.verifies_host_name && !urls.empty();
    return tls::try_handshake(
        tls::context{files}, of_acceptor, checks_host ? urls.front().at.host : ""
    );
}

void set_tls(const given_flags& flags, configuration::settings& into) {
    if (!into.etcd.secure_metrics_listeners.empty() && !flags.has("cert-file") &&
        !flags.is_on("auto-tls")) {
        refuse_start(
            "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure "
            "url; or use http in {}",
            flags.origin("listen-metrics-urls")
        );
    }
    if (etcd_tls_settings(into)) {
        const bool needs_certificate = set_side(flags, side_of_clients(), into.client_tls);
        into.etcd.authentication =
            needs_certificate ? tls::client_auth::need : tls::client_auth::none;
    }
    into.etcd.certificate_is_login = flags.is_on("client-cert-auth");
    if (into.quorum_uses_tls) {
        set_member_tls(flags, into);
    }
    refuse_idle_flags(flags, side_of_clients(), into.etcd.authentication);
    refuse_idle_flags(flags, side_of_members(), into.quorum_tls.authentication);
}

void prepare_certificates(const given_flags& flags, configuration::settings& configured) {
    if (const auto clients = etcd_tls_settings(configured)) {
        if (side_of_clients().is_self_signed(flags)) {
            write_self_signed(
                flags, clients->keys.key_store, flags.urls("listen-client-urls", default_client_url)
            );
        }
        const tls::context usable{clients->keys};
    }
    if (configured.quorum_uses_tls) {
        prepare_member_keys(flags, configured);
    } else if (flags.has("peer-cert-file") || flags.is_on("peer-auto-tls")) {
        prepare_optional_member_keys(flags, configured);
    }
}

} // namespace conclave::as_etcd
