#include "server/tools/commands/cluster/host_folder.hpp"

#include "common/authority/private_files.hpp"
#include "server/configuration/load.hpp"
#include "server/configuration/values.hpp"
#include "server/daemon/file_check.hpp"
#include "server/tools/maintenance/refusal.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::cluster {

namespace {

namespace fs = std::filesystem;
using maintenance::refuse;

constexpr std::string_view first_settings =
    R"(# The server on {host}. conclaved init maintains the server lines, and keeps your other changes.
pathsRelativeToFile=true
dataDir=data

# Only the first start may bootstrap an empty ensemble, and only once all servers have answered.
db.autocreate=false
bootstrapNeedsAllMembers=true

# Every client needs a certificate, and reaches only what conclave cert issue has granted to it.
requireAuthorization=true
X509AuthenticationProvider.superUser=CN={operator}
ssl.keyStore.location=server.pem
ssl.trustStore.location=client-ca.crt
ssl.clientAuth=need
clientPort=off
secureClientPort={zookeeper_port}
secureClientPortAddress={listen}
etcd.clientAuth=need
etcd.secureClientPort={etcd_port}
etcd.clientPortAddress={listen}
etcd.autoCompactionRetention=1h

# The console and the admin endpoint, on port 2180, need the token.
admin.serverAddress={listen}
admin.forceHttps=true
admin.tokenFile=admin-token

# Port 7000 serves metrics and health checks to anybody.
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost={listen}
metricsProvider.public=true

# The running servers change the membership to match the server lines.
declaredMembers=true
sslQuorum=true
ssl.quorum.keyStore.location=server.pem
ssl.quorum.trustStore.location=server-ca.crt
quorumListenOnAllIPs={everywhere}
)";

/// A machine may have its own name as 127.0.1.1, or its address behind NAT, so a server listens on
/// all addresses. Only the servers of a trial share a machine.
std::string settings_for(const std::string& host) {
    const bool is_trial = authority::is_loopback_host(host);
    const std::string all = host.find(':') == std::string::npos ? "*" : "::";
    return fmt::format(
        first_settings,
        fmt::arg("host", host),
        fmt::arg("operator", authority::operator_name),
        fmt::arg("zookeeper_port", authority::zookeeper_tls_port),
        fmt::arg("etcd_port", authority::etcd_tls_port),
        fmt::arg("listen", is_trial ? host : all),
        fmt::arg("everywhere", !is_trial)
    );
}

/// Keeps the line of a member that has one, because the operator may have changed its ports.
std::vector<std::string>
lines_for(const std::vector<authority::host>& hosts, const std::vector<std::string>& present) {
    std::vector<std::string> lines;
    for (const authority::host& each : hosts) {
        const std::string key = fmt::format("server.{}", each.id);
        const auto found = std::ranges::find(present, key, [](const std::string& line) {
            return line.substr(0, line.find_first_of("=: \t"));
        });
        if (each.is_member) {
            const std::string address = to_string(endpoint{each.name, 2888});
            lines.push_back(
                found != present.end() ? *found : fmt::format("{}={}:3888", key, address)
            );
        }
    }
    return lines;
}

/// @return true if the file had another content
bool update(const fs::path& file, const std::string& content) {
    if (exists(file) && authority::read_text(file) == content) {
        return false;
    }
    authority::write_file(file, content);
    return true;
}

/// A host that was removed and is added again may have a revoked certificate.
bool has_usable_credential(const authority::cluster_folder& in, const fs::path& folder) {
    const fs::path file = folder / authority::server_credential_name;
    if (!exists(file)) {
        return false;
    }
    const std::string fingerprint = authority::read_holder(file).fingerprint;
    return std::ranges::none_of(in.certificates(), [&](const auto& each) {
        return each.is_revoked && each.fingerprint == fingerprint;
    });
}

} // namespace

std::string configuration_text::whole() const {
    return fmt::format("{}{}\n", settings, fmt::join(server_lines, "\n"));
}

configuration_text read_configuration_text(const fs::path& file) {
    configuration_text read;
    std::string content = authority::read_text(file);
    content.erase(content.find_last_not_of('\n') + 1);
    for (const std::string_view line : text::split(content, '\n')) {
        if (line.starts_with("server.")) {
            read.server_lines.emplace_back(line);
        } else {
            read.settings.append(line).push_back('\n');
        }
    }
    return read;
}

bool write_host_folder(const authority::cluster_folder& in, const authority::host& of) {
    const fs::path folder = in.root() / of.name;
    bool has_changed = false;
    authority::make_directory(folder);
    if (!has_usable_credential(in, folder)) {
        in.issue_server(of.name, authority::usual_validity_days);
        has_changed = true;
    }
    for (const std::string_view each :
         {authority::server_trust_name, authority::client_trust_name, authority::token_name}) {
        has_changed |= update(folder / each, authority::read_text(in.operator_file(each)));
    }
    const fs::path file = folder / configuration_name;
    authority::make_directory((folder / id_name).parent_path());
    // The server deletes the mark once it has data, and the mark must not come back.
    if (of.may_bootstrap && !exists(file)) {
        authority::write_file(folder / bootstrap_mark_name, "");
    }
    has_changed |= update(folder / id_name, fmt::format("{}\n", of.id));
    configuration_text text = exists(file) ? read_configuration_text(file)
                                           : configuration_text{settings_for(of.name), {}};
    text.server_lines = lines_for(in.hosts(), text.server_lines);
    return update(file, text.whole()) || has_changed;
}

configuration::settings check_host_folder(const fs::path& folder) {
    const fs::path file = folder / configuration_name;
    if (!exists(file) || !exists(folder / id_name)) {
        refuse(
            "{} is not the folder of a host: name DIR/HOST of conclaved init, which has {} and {}",
            folder.string(),
            configuration_name,
            id_name
        );
    }
    // The operator may have set a dataDir that exists only on the host.
    configuration::loaded read =
        configuration::load(file, {.strict = true, .reads_other_files = false});
    std::vector<std::string> problems;
    for (const configuration::diagnostic& each : read.diagnostics) {
        if (each.level == configuration::severity::error) {
            problems.push_back(to_string(each));
        }
    }
    const std::string written_id = authority::read_text(folder / id_name);
    const auto id = parse_server_id(text::split(written_id, '\n').front());
    if (!id) {
        problems.push_back(fmt::format("{}: {}", (folder / id_name).string(), id.error()));
    }
    if (problems.empty()) {
        read.values.server = *id;
        configuration::loaded portable = read;
        portable.values.data_directory = portable.values.log_directory =
            portable.values.audit_file = "";
        problems = problems_in_files(portable);
    }
    if (!problems.empty()) {
        refuse("{}", fmt::join(problems, "\n"));
    }
    return read.values;
}

} // namespace conclave::cluster
