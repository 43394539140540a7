#include "client/shell/client_configuration.hpp"

#include "client/shell/text_input.hpp"

#include <conclave/properties.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::shell {

namespace {

std::string value_of(const properties& from, std::string_view key) {
    const auto found = from.find(key);
    return found == from.end() ? std::string{} : found->second;
}

outcome<> check_is_pem(const properties& from, std::string_view store) {
    const std::string prefix = fmt::format("zookeeper.ssl.{}.", store);
    const std::string location = value_of(from, prefix + "location");
    const std::string type = text::lower_case(value_of(from, prefix + "type"));
    const bool is_named_pem = text::lower_case(location).ends_with(".pem");
    if (location.empty() || type == "pem" || (type.empty() && is_named_pem)) {
        return {};
    }
    return misused(fmt::format(
        "{}location = {}: conclave supports only PEM files. To convert a PKCS12 file: openssl "
        "pkcs12 -in FILE -nodes -out FILE.pem. To convert a JKS file to PKCS12: keytool "
        "-importkeystore -srckeystore FILE -destkeystore FILE.p12 -deststoretype PKCS12",
        prefix,
        location
    ));
}

outcome<std::string> password_of(const properties& from, std::string_view store) {
    const std::string prefix = fmt::format("zookeeper.ssl.{}.", store);
    const std::string path = value_of(from, prefix + "passwordPath");
    if (path.empty()) {
        return value_of(from, prefix + "password");
    }
    const auto text = read_text_file(path);
    if (!text) {
        return misused(fmt::format("{}passwordPath: {}", prefix, text.error().text));
    }
    if (text->empty()) {
        return misused(fmt::format("{}passwordPath: {} is empty", prefix, path));
    }
    return first_line(*text);
}

outcome<> apply_tls(const properties& from, invocation& to) {
    for (const std::string_view store : {"keyStore", "trustStore"}) {
        if (auto checked = check_is_pem(from, store); !checked) {
            return checked;
        }
    }
    const auto password = password_of(from, "keyStore");
    if (!password) {
        return unexpected{password.error()};
    }
    to.uses_tls = true;
    // One PEM file holds the key and its certificates, as Java wants it.
    const std::string key_store = value_of(from, "zookeeper.ssl.keyStore.location");
    if (!key_store.empty()) {
        to.tls.certificate = key_store;
        to.tls.private_key = key_store;
        to.tls.private_key_password = *password;
    }
    const std::string trust_store = value_of(from, "zookeeper.ssl.trustStore.location");
    if (!trust_store.empty()) {
        to.tls.trusted = trust_store;
    }
    if (text::lower_case(value_of(from, "zookeeper.ssl.hostnameVerification")) == "false") {
        to.verifies_host_name = false;
    }
    return {};
}

/// Options of the command line take precedence.
void apply_sasl(const properties& from, login_options& to) {
    const auto is_off = [&](std::string_view key) {
        return text::lower_case(value_of(from, key)) == "false";
    };
    if (to.jaas_file.empty() && !is_off("zookeeper.sasl.client")) {
        to.jaas_file = value_of(from, "java.security.auth.login.config");
        to.is_section_optional = true;
    }
    if (to.jaas_section.empty()) {
        to.jaas_section = value_of(from, "zookeeper.sasl.clientconfig");
    }
    if (to.kerberos.server_principal.empty()) {
        to.kerberos.server_principal = value_of(from, "zookeeper.server.principal");
    }
    if (std::string service = value_of(from, "zookeeper.sasl.client.username"); !service.empty()) {
        to.kerberos.service = std::move(service);
    }
    to.kerberos.canonicalizes_host = !is_off("zookeeper.sasl.client.canonicalize.hostname");
    to.kerberos_file = value_of(from, "java.security.krb5.conf");
}

} // namespace

outcome<> apply_client_configuration(const properties& from, invocation& to) {
    apply_sasl(from, to.login);
    if (text::lower_case(value_of(from, "zookeeper.client.secure")) == "true") {
        if (auto applied = apply_tls(from, to); !applied) {
            return applied;
        }
    }
    return {};
}

outcome<> read_client_configuration(const std::string& name, invocation& to) {
    const auto text = read_settings_file(name);
    if (!text) {
        return misused(fmt::format("cannot use the client configuration: {}", text.error().text));
    }
    const properties_file read = parse_properties(*text);
    for (const property_problem& each : read.problems) {
        if (each.is_error) {
            return misused(fmt::format("{}:{}: {}", name, std::max(each.line, 1U), each.text));
        }
    }
    properties found;
    for (const property& each : read.entries) {
        found[each.key] = each.value;
    }
    return apply_client_configuration(found, to);
}

} // namespace conclave::shell
