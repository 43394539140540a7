#include "server/tools/commands/cluster/installation.hpp"

#include "common/authority/private_files.hpp"
#include "server/configuration/load.hpp"
#include "server/tools/commands/cluster/earlier_server.hpp"
#include "server/tools/commands/cluster/host_folder.hpp"
#include "server/tools/commands/cluster/programs.hpp"
#include "server/tools/maintenance/refusal.hpp"

#include <conclave/text.hpp>

#include <pwd.h>
#include <unistd.h>

namespace conclave::cluster {

namespace {

namespace fs = std::filesystem;
using authority::read_text;
using authority::write_file;
using maintenance::refuse;

constexpr std::string_view service_directory = "/etc/conclave";

/// Of the copy of each file as the folder last had it. It shows which side has changed since.
constexpr std::string_view baseline_suffix = ".installed";

fs::path service_file(std::string_view name) {
    return fs::path{service_directory} / name;
}

std::pair<uid_t, gid_t> service_user() {
    const passwd* const user = ::getpwnam("conclave");
    if (::geteuid() != 0) {
        refuse("only root can install the service: use sudo, or name the machine with --ssh");
    }
    if (user == nullptr) {
        refuse("there is no user conclave: install the package conclave-server first");
    }
    return {user->pw_uid, user->pw_gid};
}

/// The first CA of the servers identifies a cluster, because `init` only appends others.
bool is_installed(const fs::path& folder) {
    const auto first_authority = [](const fs::path& directory) {
        return authority::read_certificates(directory / authority::server_trust_name).front().pem;
    };
    return exists(service_file(authority::server_trust_name)) &&
           exists(service_file(configuration_name)) &&
           !read_configuration_text(service_file(configuration_name)).server_lines.empty() &&
           first_authority(service_directory) == first_authority(folder);
}

std::string with_service_data(std::string settings) {
    constexpr std::string_view in_place = "\ndataDir=data\n";
    const std::size_t at = settings.find(in_place);
    return at == std::string::npos
               ? settings
               : settings.replace(at, in_place.size(), "\ndataDir=/var/lib/conclave\n");
}

fs::path baseline_of(std::string_view name) {
    return service_file(name) += baseline_suffix;
}

/// Keeps the changes that the operator has made on this machine, as dpkg does.
std::string merged(std::string_view name, const std::string& present, const std::string& offered) {
    const fs::path file = baseline_of(name);
    const std::string baseline = exists(file) ? read_text(file) : present;
    if (offered != baseline && present != baseline && present != offered) {
        refuse(
            "{} has changed both on this machine and in the host's folder, so nothing was "
            "installed. Make the same changes in both files; {} has the content before them",
            service_file(name).string(),
            file.string()
        );
    }
    return offered == baseline ? present : offered;
}

void check_same_server(const fs::path& folder) {
    const fs::path id_file =
        fs::path{configuration::load(service_file(configuration_name)).values.data_directory} /
        "myid";
    const auto id_in = [](const fs::path& file) {
        const std::string content = read_text(file);
        return text::printable(text::split(content, '\n').front());
    };
    if (exists(id_file) && id_in(id_file) != id_in(folder / id_name)) {
        refuse(
            "this machine is server {}, but the folder is for server {}: install the folder that "
            "has the name of this machine",
            id_in(id_file),
            id_in(folder / id_name)
        );
    }
}

struct tls_file {
    std::string_view name;
    bool is_secret = false;
    std::string content{};

    [[nodiscard]] bool differs() const {
        return !exists(service_file(name)) || read_text(service_file(name)) != content;
    }
};

/// A new certificate may need a new CA, so the CAs come first. The token is last.
std::vector<tls_file> plan_files(const fs::path& folder, bool is_update) {
    std::vector<tls_file> all{
        {authority::server_trust_name},
        {authority::client_trust_name},
        {authority::server_credential_name, true},
        {authority::token_name, true}};
    for (tls_file& each : all) {
        each.content = read_text(folder / each.name);
        if (is_update && exists(service_file(each.name))) {
            each.content = merged(each.name, read_text(service_file(each.name)), each.content);
        }
    }
    return all;
}

void copy_files(
    const std::vector<tls_file>& all, const fs::path& folder, std::pair<uid_t, gid_t> user
) {
    for (const tls_file& each : all) {
        using authority::file_access;
        write_file(
            service_file(each.name),
            each.content,
            each.is_secret ? file_access{0600, user} : file_access{0644}
        );
        write_file(baseline_of(each.name), read_text(folder / each.name));
    }
}

} // namespace

configuration::settings
install_service(const fs::path& folder, const configuration::settings& checked) {
    const auto user = service_user();
    systemctl({"daemon-reload"});
    const fs::path file = service_file(configuration_name);
    const bool is_update = is_installed(folder);
    if (is_update) {
        check_same_server(folder);
    }
    configuration_text next = read_configuration_text(folder / configuration_name);
    const std::string offered = with_service_data(next.settings);
    const std::string present = is_update ? read_configuration_text(file).settings : "";
    next.settings = is_update ? merged(configuration_name, present, offered) : offered;
    const std::vector<tls_file> files = plan_files(folder, is_update);
    configuration::settings values = configuration::parse(next.whole(), file).values;
    values.server = checked.server;
    const fs::path data = values.data_directory;
    if (!is_update) {
        retire_earlier_server(file, data);
    }
    // The stop comes first, so that a repetition after a failure still starts with the new files.
    if (is_update && (next.settings != present || files.back().differs())) {
        systemctl({"stop", "conclave"});
    }
    authority::make_directory(service_directory, {0755});
    authority::make_directory(data, {0700, user});
    authority::make_directory(values.log_directory, {0700, user});
    write_file(data / "myid", read_text(folder / id_name), {0600, user});
    if (!is_update && exists(folder / bootstrap_mark_name)) {
        write_file(fs::path{values.log_directory} / "initialize", "", {0600, user});
    }
    if (!is_update && exists(file)) {
        fs::rename(file, file.string() + ".before-install");
    }
    copy_files(files, folder, user);
    const authority::file_access shared_with_service{0640, std::pair{uid_t{0}, user.second}};
    write_file(file, next.whole(), shared_with_service);
    write_file(baseline_of(configuration_name), offered);
    systemctl({"enable", "--quiet", "conclave"});
    systemctl({"enable", "--quiet", "--now", "conclave-backup.timer"});
    // A start waits for a leader, which the first servers of a new cluster do not have.
    if (is_update && !exists(fs::path{values.log_directory} / "initialize")) {
        systemctl({"start", "conclave"});
    } else {
        systemctl({"start", "--no-block", "conclave"});
    }
    return values;
}

} // namespace conclave::cluster
