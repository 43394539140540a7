#include "common/authority/cluster_folder.hpp"

#include "common/authority/private_files.hpp"

#include <conclave/operator_token.hpp>
#include <conclave/server_list.hpp>
#include <conclave/shell_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <dirent.h>
#include <optional>
#include <stdexcept>
#include <sys/file.h>
#include <tuple>

namespace conclave::authority {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view hosts_name = "hosts";
constexpr std::string_view server_authority_name = "server-ca.key";
constexpr std::string_view client_authority_name = "client-ca.key";

std::optional<std::string> usual_address(const std::string& written) {
    in6_addr address{};
    std::array<char, INET6_ADDRSTRLEN> usual{};
    for (const int family : {AF_INET, AF_INET6}) {
        if (::inet_pton(family, written.c_str(), &address) == 1) {
            return ::inet_ntop(family, &address, usual.data(), usual.size());
        }
    }
    return std::nullopt;
}

bool is_host_name(const std::string& name) {
    constexpr std::size_t name_size_max = 253;
    constexpr std::size_t label_size_max = 63;
    const auto is_label = [](std::string_view each) {
        return !each.empty() && each.size() <= label_size_max && each.front() != '-' &&
               each.back() != '-';
    };
    const std::vector<std::string_view> labels = text::split(name, '.');
    // A resolver takes a name that ends with a number for an abbreviated address.
    return name.size() <= name_size_max &&
           name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string::npos &&
           std::ranges::all_of(labels, is_label) &&
           labels.back().find_first_not_of("0123456789") != std::string_view::npos;
}

std::optional<host> parse_host_line(std::string_view line) {
    const std::vector<std::string_view> words = text::split(line, ' ');
    const auto id = text::to_number<int>(words.front());
    if (words.size() != 4 || !id || (words[2] != "founder" && words[2] != "added") ||
        (words[3] != "member" && words[3] != "removed")) {
        return std::nullopt;
    }
    return host{checked_host(words[1]), *id, words[2] == "founder", words[3] == "member"};
}

} // namespace

std::string checked_host(std::string_view written) {
    const std::string name = text::lower_case(written);
    const std::optional<std::string> address = usual_address(name);
    if (address ? *address == "0.0.0.0" || *address == "::" : !is_host_name(name)) {
        throw std::runtime_error{fmt::format(
            "\"{}\" is not a host: give the name or the IP address under which clients reach the "
            "machine, without a port",
            text::printable(written)
        )};
    }
    if (name == "operator" || name == "clients" || name == operator_name) {
        throw std::runtime_error{
            fmt::format("the name {} is reserved: give the full name of that host", name)};
    }
    return address.value_or(name);
}

bool is_loopback_host(const std::string& name) {
    return name == "localhost" || name == "::1" ||
           (name.starts_with("127.") && usual_address(name));
}

std::shared_ptr<void> cluster_folder::lock() const {
    DIR* const opened = ::opendir(root_.c_str());
    std::shared_ptr<void> held;
    if (opened != nullptr) {
        held.reset(opened, ::closedir);
    }
    if (!held || ::flock(::dirfd(opened), LOCK_EX) != 0) {
        throw std::runtime_error{
            fmt::format("cannot lock {}: {}", root_.string(), std::strerror(errno))};
    }
    return held;
}

void cluster_folder::create_secrets() const {
    // New secrets would lock the operator out of servers that have the old ones.
    const auto is_missing = [this](std::string_view name) {
        const bool is_there = fs::exists(operator_file(name));
        if (!is_there && is_complete()) {
            throw std::runtime_error{fmt::format(
                "{} is missing: restore it from your copy of the folder",
                operator_file(name).string()
            )};
        }
        return !is_there;
    };
    make_directory(root_ / "operator");
    for (const auto& [key, trust, title] :
         {std::tuple{server_authority_name, server_trust_name, "Conclave server CA"},
          std::tuple{client_authority_name, client_trust_name, "Conclave client CA"}}) {
        if (is_missing(key)) {
            write_file(operator_file(key), create_authority(title).pem());
        }
        if (is_missing(trust)) {
            write_file(operator_file(trust), read_credential(operator_file(key)).shown.pem);
        }
    }
    if (is_missing(token_name)) {
        const std::string digits = random_digits(operator_token_digit_count / 2);
        write_file(operator_file(token_name), fmt::format("{}{}\n", operator_token_prefix, digits));
    }
    if (!fs::exists(client_credential(operator_name))) {
        issue_client({std::string{operator_name}}, usual_validity_days);
    }
}

void cluster_folder::add_trust(std::string_view trust_name, const fs::path& file) const {
    std::vector<certificate> all = read_certificates(operator_file(trust_name));
    for (const certificate& each : read_certificates(file)) {
        if (each.is_authority &&
            std::ranges::count(all, each.fingerprint, &certificate::fingerprint) == 0) {
            all.push_back(each);
        }
    }
    std::string content;
    for (const certificate& each : all) {
        content += each.pem;
    }
    write_file(operator_file(trust_name), content);
}

void cluster_folder::save_hosts(const std::vector<host>& all) const {
    std::string content;
    for (const host& each : all) {
        content += fmt::format(
            "{} {} {} {}\n",
            each.id,
            each.name,
            each.may_bootstrap ? "founder" : "added",
            each.is_member ? "member" : "removed"
        );
    }
    write_file(operator_file(hosts_name), content);
}

credential cluster_folder::sign_client(const client_name& holder, int days) const {
    return issue_for_client(operator_file(client_authority_name), holder, days);
}

certificate cluster_folder::issue_client(const client_name& holder, int days) const {
    const credential made = sign_client(holder, days);
    const fs::path file = client_credential(holder.name, holder.tenant);
    make_directory(file.parent_path().parent_path());
    make_directory(file.parent_path());
    record(made.shown);
    write_file(file, made.pem());
    return made.shown;
}

certificate cluster_folder::issue_server(const std::string& host_name, int days) const {
    std::vector<std::string> names{host_name};
    if (!is_loopback_host(host_name)) { // for the backup and for probes on the machine itself
        names.insert(names.end(), {"localhost", "127.0.0.1"});
    }
    const credential made = issue_for_server(operator_file(server_authority_name), names, days);
    record(made.shown);
    write_file(root_ / host_name / server_credential_name, made.pem());
    return made.shown;
}

void cluster_folder::record(const certificate& which) const {
    make_directory(operator_file("issued"));
    write_file(record_of(which), which.pem);
}

void cluster_folder::record_revocation(const certificate& which) const {
    record(which);
    make_directory(operator_file("revoked"));
    write_file(operator_file("revoked") / record_of(which).filename(), which.pem);
}

bool cluster_folder::is_complete() const {
    std::error_code failed;
    const bool is_there = fs::exists(operator_file(hosts_name), failed);
    if (failed) {
        throw std::runtime_error{
            fmt::format("cannot read {}: {}", root_.string(), failed.message())};
    }
    return is_there;
}

std::vector<host> cluster_folder::hosts() const {
    if (!is_complete()) {
        throw std::runtime_error{fmt::format(
            "{} is not a folder that conclaved init has written", shell_word(root_.string())
        )};
    }
    std::vector<host> all;
    std::string content = read_text(operator_file(hosts_name));
    content.erase(content.find_last_not_of('\n') + 1);
    for (const std::string_view line : text::split(content, '\n')) {
        const std::optional<host> read = parse_host_line(line);
        if (!read) {
            throw std::runtime_error{fmt::format(
                "{}: \"{}\" is not a line such as \"1 s1.example.org founder member\"",
                operator_file(hosts_name).string(),
                text::printable(line)
            )};
        }
        all.push_back(*read);
    }
    return all;
}

std::string cluster_folder::addresses(std::uint16_t port, std::string_view scheme) const {
    std::string list;
    for (const host& each : hosts()) {
        if (each.is_member) {
            list += list.empty() ? "" : ",";
            list += fmt::format("{}{}", scheme, to_string(endpoint{each.name, port}));
        }
    }
    return list;
}

std::vector<recorded_certificate> cluster_folder::certificates() const {
    std::vector<recorded_certificate> all;
    for (const fs::directory_entry& each : fs::directory_iterator{operator_file("issued")}) {
        if (const fs::path& file = each.path(); file.extension() == ".crt") {
            const bool is_revoked = fs::exists(operator_file("revoked") / file.filename());
            all.push_back({read_holder(file), file, is_revoked});
        }
    }
    std::ranges::sort(all, {}, [](const certificate& each) {
        return std::tie(each.name, each.expiry, each.fingerprint);
    });
    return all;
}

fs::path cluster_folder::client_credential(std::string_view name, std::string_view tenant) const {
    if (!tenant.empty()) { // no name of `default` has an @
        return root_ / "clients" / fmt::format("{}@{}", name, tenant) / "client.pem";
    }
    return name == operator_name ? operator_file("root.pem")
                                 : root_ / "clients" / name / "client.pem";
}

fs::path cluster_folder::record_of(const certificate& which) const {
    constexpr std::size_t digit_count = 16;
    return operator_file("issued") / (which.fingerprint.substr(0, digit_count) + ".crt");
}

} // namespace conclave::authority
