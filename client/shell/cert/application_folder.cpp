#include "client/shell/cert/application_folder.hpp"

#include "common/authority/java_stores.hpp"
#include "common/authority/private_files.hpp"

#include <conclave/shell_word.hpp>

#include <fmt/format.h>

namespace conclave::shell::cert {

namespace {

constexpr std::string_view java_settings =
    R"(# For ZooKeeper's Java client. The paths start at the working directory.
zookeeper.client.secure=true
zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
zookeeper.ssl.keyStore.location=keystore.p12
zookeeper.ssl.keyStore.password={0}
zookeeper.ssl.trustStore.location=truststore.p12
zookeeper.ssl.trustStore.password={0}
)";

constexpr std::string_view shell_settings_text =
    R"sh(# Read this file in its own folder: . ./env.sh
export ZOOKEEPER_SERVERS={}
export ETCDCTL_ENDPOINTS={}
export ETCDCTL_CACERT="$PWD/ca.crt" ETCDCTL_CERT="$PWD/client.crt" ETCDCTL_KEY="$PWD/client.key"

# TLS needs Netty, which Debian's zkCli.sh leaves off the class path.
if [ -e /usr/share/java/zookeeper.jar ]; then
    export CLIENT_JVMFLAGS="-cp /usr/share/java/zookeeper.jar$(printf :%s /usr/share/java/netty-*.jar)"
fi
)sh";

constexpr std::string_view instructions =
    R"(The credential of {0}, valid until {1}. Keep this folder secret.
client.pem holds both client.key and client.crt. Run these examples in this folder.

zkCli.sh (in /usr/share/zookeeper/bin on Debian; Java takes client.properties as -D options)
    . ./env.sh
    zkCli.sh -client-configuration client.properties -server "$ZOOKEEPER_SERVERS" whoami

kazoo
    from kazoo.client import KazooClient
    zk = KazooClient("{2}",
                     use_ssl=True, ca="ca.crt", certfile="client.crt", keyfile="client.key")
    zk.start()

etcdctl
    . ./env.sh
    etcdctl endpoint status

conclave
    . ./env.sh
    conclave -s "$ZOOKEEPER_SERVERS" --tls-ca ca.crt --tls-certificate client.pem whoami
)";

} // namespace

void write_application_folder(
    const authority::cluster_folder& cluster, const authority::client_name& holder
) {
    const std::filesystem::path source = cluster.client_credential(holder.name, holder.tenant);
    const std::filesystem::path trusted = cluster.operator_file(authority::server_trust_name);
    const authority::credential own = authority::read_credential(source);
    const std::string servers = cluster.addresses(authority::zookeeper_tls_port);
    const std::string endpoints = cluster.addresses(authority::etcd_tls_port, "https://");
    const std::string name = holder.tenant.empty()
                                 ? holder.name
                                 : fmt::format("{} in the tenant {}", holder.name, holder.tenant);
    const std::pair<std::string_view, std::string> contents[] = {
        {"ca.crt", authority::read_text(trusted)},
        {"client.key", own.key_pem},
        {"client.crt", own.shown.pem},
        {"keystore.p12", authority::java_key_store(source)},
        {"truststore.p12", authority::java_trust_store(trusted)},
        {"client.properties", fmt::format(java_settings, authority::java_store_password)},
        {"env.sh", fmt::format(shell_settings_text, shell_word(servers), shell_word(endpoints))},
        {"README.txt", fmt::format(instructions, name, own.shown.expiry_date(), servers)}};
    for (const auto& [file, content] : contents) {
        authority::write_file(source.parent_path() / file, content);
    }
}

} // namespace conclave::shell::cert
