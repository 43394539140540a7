#include "server/daemon/file_check.hpp"

#include "server/daemon/endpoint_settings.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/ports/sasl/mechanism.hpp"
#include "server/system/tls/context.hpp"
#include "server/system/tls/own_defects.hpp"
#include "server/system/tls/trial.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <exception>
#include <filesystem>
#include <pwd.h>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

#include "conclave/log_line.hpp"

namespace conclave {

namespace {

[[noreturn]] void throw_not_writable(std::string_view key, const std::string& path, int why) {
    throw std::runtime_error{
        fmt::format("{}={} cannot be written: {}", key, path, std::strerror(why))};
}

/// The unit of systemd closes the directories of its user to all others, who may check a file too.
bool belongs_to_service(const std::string& path) {
    const passwd* const user = ::getpwnam("conclave");

    struct ::stat status {};

    return user != nullptr && user->pw_uid != ::getuid() && ::stat(path.c_str(), &status) == 0 &&
           status.st_uid == user->pw_uid;
}

/// The server writes to its own folder in it. Missing directories pass: it or systemd creates them.
void check_directory(std::string_view key, const std::string& path) {
    if (path.empty()) { // `follow --check` needs no directory
        return;
    }
    if (::access(path.c_str(), W_OK | X_OK) != 0 && belongs_to_service(path)) {
        log(log_level::warning, "{}={} is not checked: run this as the user conclave", key, path);
        return;
    }
    for (const std::string& each : {path + "/conclave/.", path + "/."}) {
        if (::access(each.c_str(), W_OK | X_OK) == 0) {
            return;
        }
        if (errno != ENOENT) {
            throw_not_writable(key, path, errno);
        }
    }
}

void check_audit_file(const configuration::settings& configured) {
    constexpr std::string_view key = "audit.logFile";
    const std::string& path = configured.audit_file;
    if (!configured.core.is_audited || path.empty()) {
        return;
    }
    std::error_code ignored; // `access` reports it
    if (std::filesystem::is_directory(path, ignored)) {
        throw_not_writable(key, path, EISDIR);
    }
    if (belongs_to_service(std::filesystem::path{path}.parent_path()) ||
        ::access(path.c_str(), W_OK) == 0) {
        return;
    }
    if (errno != ENOENT) {
        throw_not_writable(key, path, errno);
    }
    const auto directory_of = [](const std::filesystem::path& file) {
        return std::filesystem::absolute(file).lexically_normal().parent_path();
    };
    const std::filesystem::path directory = directory_of(path);
    // These exist before the file is opened. The last one is the LogsDirectory of the systemd unit.
    const bool is_created = directory == directory_of(configured.data_directory + "/file") ||
                            directory == directory_of(configured.log_directory + "/file") ||
                            directory == "/var/log/conclave";
    if (::access(directory.c_str(), W_OK | X_OK) != 0 && (errno != ENOENT || !is_created)) {
        throw_not_writable(key, path, errno);
    }
}

/// Only warns: the files of the other servers may give this one another host.
void check_own_certificate(const tls::context& keys, const tls::settings& files, server_id own) {
    if (const std::string failure = tls::try_handshake(keys, keys, ""); !failure.empty()) {
        log(log_level::warning,
            "servers with the same ssl.quorum.trustStore.location will refuse the certificate in "
            "ssl.quorum.keyStore.location: {}. It must be unexpired, be valid for servers and "
            "clients, and have its chain to a trusted authority in the file",
            failure);
    }
    if (!tls::names_own_host(keys, files)) {
        log(log_level::warning,
            "the certificate in ssl.quorum.keyStore.location is not for {}, the host of "
            "server.{}, so the other servers will refuse it; check that file and myid",
            files.demands.hosts.front(),
            own.value);
    }
}

} // namespace

std::vector<std::string> problems_in_files(const configuration::loaded& read) {
    std::vector<std::string> problems;
    const auto attempt = [&problems](auto step) {
        try {
            step();
        } catch (const std::exception& problem) {
            // Several ports share their keys, and so what is wrong with them.
            if (std::ranges::count(problems, problem.what()) == 0) {
                problems.emplace_back(problem.what());
            }
        }
    };
    attempt([&] {
        if (const auto clients = client_tls_settings(read.values)) {
            tls::log_warnings(tls::context{clients->keys});
        }
    });
    attempt([&] {
        if (const auto etcd_clients = etcd_tls_settings(read.values)) {
            tls::log_warnings(tls::context{etcd_clients->keys});
        }
    });
    attempt([&] {
        const auto servers = peer_tls_settings(read.values);
        if (servers && configuration::is_ensemble(read.values)) {
            const tls::context keys{*servers};
            tls::log_warnings(keys);
            check_own_certificate(keys, *servers, read.values.server);
        }
    });
    attempt([&] {
        const admin::endpoint_settings endpoint = make_endpoint_settings(read);
        if (endpoint.door && endpoint.door->security.keys) {
            tls::log_warnings(*endpoint.door->security.keys);
        }
    });
    attempt([&] { static_cast<void>(sasl::load_mechanism(read.values)); });
    attempt([&] { check_directory("dataDir", read.values.data_directory); });
    if (read.values.log_directory != read.values.data_directory) {
        attempt([&] { check_directory("dataLogDir", read.values.log_directory); });
    }
    attempt([&] { check_audit_file(read.values); });
    return problems;
}

} // namespace conclave
