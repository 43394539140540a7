#include "server/configuration/java_flags.hpp"

#include "server/configuration/java_options.hpp"
#include "server/configuration/known_keys.hpp"
#include "server/configuration/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

namespace conclave::configuration {

namespace {

constexpr const char* java_flag_variables[] = {
    "SERVER_JVMFLAGS",
    "JVMFLAGS",
    "KAFKA_OPTS",
    "PULSAR_EXTRA_OPTS",
    "HBASE_ZOOKEEPER_OPTS",
    "JAVA_OPTS",
    "JAVA_TOOL_OPTIONS",
    "JDK_JAVA_OPTIONS",
    "_JAVA_OPTIONS"};

/// All other properties configure the JVM or a library. zkServer.sh has the same list.
bool is_property_of_zookeeper(std::string_view name) {
    constexpr std::string_view prefixes[] = {
        "zookeeper.",
        "jute.",
        "znode.",
        "readonlymode.",
        "java.security.auth.login.config",
        "java.security.krb5.conf"};
    const bool is_of_library = name.starts_with("zookeeper.log.") || name.ends_with(".logger") ||
                               name.ends_with(".threshold") || name.starts_with("zookeeper.jmx.");
    return !is_of_library &&
           std::ranges::any_of(prefixes, [name](auto each) { return name.starts_with(each); });
}

/// True if the server would admit more, or record less, without this flag. The key stores and the
/// JAAS file are not listed: without them no client gets in, and Java clients have the same flags.
bool is_restriction(std::string_view key, std::string_view value) {
    constexpr std::pair<std::string_view, std::string_view> harmless_values[] = {
        {"DigestAuthenticationProvider.enabled", "true"},
        {"admin.enableServer", "true"},
        {"admin.forceHttps", "false"},
        {"admin.needClientAuth", "false"},
        {"audit.enable", "false"},
        {"enforce.auth.enabled", "false"},
        {"enforce.auth.schemes", ""},
        {"sessionRequireClientSASLAuth", "false"},
        {"ssl.authProvider", "x509"},
        {"ssl.ciphersuites", ""},
        {"ssl.clientHostnameVerification", "false"},
        {"ssl.crl", "false"},
        {"ssl.enabledProtocols", ""},
        {"ssl.ocsp", "false"},
        {"ssl.protocol", "tlsv1.2"},
        {"ssl.quorum.ciphersuites", ""},
        {"ssl.quorum.crl", "false"},
        {"ssl.quorum.enabledProtocols", ""},
        {"ssl.quorum.ocsp", "false"},
        {"ssl.quorum.protocol", "tlsv1.2"}};
    return std::ranges::any_of(harmless_values, [&](const auto& each) {
        return each.first == key && each.second != lower_case(value);
    });
}

void check_variable(const char* variable, const origins& given, const place& file, report& out) {
    const char* const value = std::getenv(variable);
    java_options options;
    options.add_arguments(split_java_options(value != nullptr ? value : ""));
    std::vector<std::string> unapplied;
    bool restricts = !options.unread_files.empty();
    for (const std::string_view word : options.words) {
        const std::string_view flag = word.substr(0, word.find('='));
        if (!flag.starts_with("-D") || !is_property_of_zookeeper(flag.substr(2))) {
            continue;
        }
        if (const std::string_view key = canonical_key(flag.substr(2)); !given.has(key)) {
            restricts |= is_restriction(key, word.substr(std::min(flag.size() + 1, word.size())));
            if (std::ranges::count(unapplied, printable(flag)) == 0) {
                unapplied.push_back(printable(flag));
            }
        }
    }
    for (const std::string& each : options.unread_files) {
        unapplied.push_back("the unreadable file " + printable(each));
    }
    if (!unapplied.empty()) {
        out.add(
            restricts ? severity::error : severity::warning,
            file,
            fmt::format(
                "the environment variable {} has no effect on this server, which {} {}; write the "
                "settings that you need into the configuration file, without the prefixes \"-D\" "
                "and \"zookeeper.\"{}",
                variable,
                restricts ? "would lack the protection of" : "ignores",
                fmt::join(unapplied, ", "),
                restricts ? ", and remove the rest from the variable" : ""
            )
        );
    }
}

} // namespace

void check_java_flags(const origins& given, const place& file, report& out) {
    for (const char* const variable : java_flag_variables) {
        check_variable(variable, given, file, out);
    }
}

} // namespace conclave::configuration
