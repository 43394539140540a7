#include "client/shell/cert/command.hpp"

#include "client/shell/cert/application_folder.hpp"
#include "client/shell/cert/key_grants.hpp"
#include "client/shell/cert/request.hpp"
#include "client/shell/cert/znode_grants.hpp"
#include "client/shell/commands/tenants.hpp"

#include <conclave/shell_word.hpp>
#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell::cert {

namespace {

using authority::certificate;
using authority::cluster_folder;
using authority::recorded_certificate;
using records = std::vector<recorded_certificate>;

std::string word_of(const std::filesystem::path& path) {
    return shell_word(path.string());
}

/// The beginning of a command that reaches the same cluster.
std::string own_command(const shell& in) {
    return fmt::format("conclave --cluster {} cert", shell_word(in.chosen().cluster));
}

records records_named(const cluster_folder& in, const authority::client_name& holder) {
    records all = in.certificates();
    std::erase_if(all, [&](const certificate& each) {
        return each.name != holder.name || each.tenant != holder.tenant;
    });
    return all;
}

std::optional<authority::host> find_host(const cluster_folder& in, const std::string& name) {
    const std::vector<authority::host> all = in.hosts();
    const auto found = std::ranges::find(all, text::lower_case(name), &authority::host::name);
    return found == all.end() ? std::nullopt : std::optional{*found};
}

/// Returns the record of the certificate in a file; nothing if there is no such file or record.
std::optional<recorded_certificate>
find_record(const cluster_folder& in, const std::filesystem::path& file) {
    if (!exists(file)) {
        return std::nullopt;
    }
    const records all = in.certificates();
    const auto found =
        std::ranges::find(all, authority::read_holder(file).fingerprint, &certificate::fingerprint);
    return found == all.end() ? std::nullopt : std::optional{*found};
}

/// Waits for a session, and brings the revocations of the servers up to date.
outcome<keys::gateway> reach_cluster(shell& in, const cluster_folder& cluster) {
    if (authority::read_holder(cluster.client_credential(authority::operator_name)).has_expired()) {
        return failed_because(fmt::format(
            "the operator's certificate has expired: run {} renew root", own_command(in)
        ));
    }
    outcome<> done = in.must_be_connected();
    done = done ? exchange_revocations(in.server(), cluster) : done;
    return done ? keys::gateway::find(in) : outcome<keys::gateway>{unexpected{done.error()}};
}

outcome<> remove_rights(shell& in, keys::gateway& etcd, const records& of) {
    if (!of.front().tenant.empty()) {
        return {}; // the grants of that name belong to its namesake in `default`
    }
    for (const certificate& each : of) {
        if (auto removed = grant_znodes(in.server(), each, {}); !removed) {
            return removed;
        }
    }
    return of.front().name.empty() ? outcome<>{} : grant_keys(etcd, of.front().name, {});
}

/// Returns the granted znodes and the granted key prefixes, each as one text.
outcome<std::pair<std::string, std::string>>
describe_rights(shell& in, keys::gateway& etcd, const certificate& of) {
    if (!of.tenant.empty()) {
        const std::string all = "all of tenant " + text::without_controls(of.tenant);
        return std::pair{all, all};
    }
    const auto znodes = granted_znodes(in.server(), of);
    const auto prefixes = granted_keys(etcd, of.name);
    if (!znodes || !prefixes) {
        return unexpected{znodes ? prefixes.error() : znodes.error()};
    }
    const auto joined = [](const std::vector<std::string>& all) {
        return all.empty() ? "none"
                           : text::without_controls(fmt::format("{}", fmt::join(all, ",")));
    };
    return std::pair{joined(*znodes), joined(*prefixes)};
}

/// Returns the common name that gets the rights.
outcome<std::string> name_to_issue(const cluster_folder& cluster, const request& asked) {
    const std::string name =
        asked.is_file ? authority::read_holder(asked.target).name : asked.target;
    if (!asked.is_file && !is_application_name(name)) {
        return misused(fmt::format(
            "\"{}\" cannot be the name of an application: use up to 64 letters, digits, dots, "
            "dashes and underscores, and begin with a letter or a digit",
            text::printable(name)
        ));
    }
    if (name.empty()) {
        return misused(fmt::format("{} has no common name (CN), which rights need", asked.target));
    }
    if (asked.is_file && authority::read_holder(asked.target).tenant != asked.tenant) {
        return misused(fmt::format(
            "{} belongs to another tenant: the subject of a tenant's certificate has OU={}NAME, "
            "and --tenant must name the same",
            asked.target,
            tenant_unit_prefix
        ));
    }
    if (asked.tenant.empty() &&
        (text::lower_case(name) == authority::operator_name || find_host(cluster, name))) {
        return misused(fmt::format(
            "the name {} belongs to the operator or to a server: choose another one", name
        ));
    }
    const auto trusted = cluster.operator_file(authority::client_trust_name);
    if (const std::string why =
            asked.is_file ? authority::objection_to_client(asked.target, trusted) : "";
        !why.empty()) {
        return failed_because(fmt::format(
            "the servers would refuse {}: {}. To trust its CA, run conclaved init --client-ca FILE "
            "{}",
            asked.target,
            why,
            word_of(cluster.root())
        ));
    }
    return name;
}

/// Creates a certificate only if the application has no usable one.
certificate provide_certificate(const cluster_folder& cluster, const request& asked) {
    if (asked.is_file) {
        certificate own = authority::read_holder(asked.target);
        cluster.record(own);
        return own;
    }
    const auto present =
        find_record(cluster, cluster.client_credential(asked.target, asked.tenant));
    const bool is_usable = present && !present->is_revoked && !present->has_expired();
    certificate own = is_usable ? certificate{*present}
                                : cluster.issue_client({asked.target, asked.tenant}, asked.days);
    write_application_folder(cluster, {asked.target, asked.tenant});
    return own;
}

outcome<> report_issue(shell& in, keys::gateway& etcd, const certificate& of, std::string folder) {
    const auto rights = describe_rights(in, etcd, of);
    if (!rights) {
        return unexpected{rights.error()};
    }
    std::string sentences = fmt::format(
        "{} has a certificate until {}\n  znodes: {}\n  keys:   {}",
        text::without_controls(of.name),
        of.expiry_date(),
        rights->first,
        rights->second
    );
    if (!folder.empty()) {
        sentences += fmt::format(
            "\nCopy {} to the application. Its README.txt has the settings for each client.",
            shell_word(folder)
        );
    }
    const json fields{
        {"name", of.name},
        {"expires", of.expiry_date()},
        {"znodes", rights->first},
        {"keys", rights->second},
        {"folder", std::move(folder)}};
    keys::print_result(in, fields, std::move(sentences));
    return {};
}

outcome<> issue(shell& in, const cluster_folder& cluster, const request& asked) {
    const auto name = name_to_issue(cluster, asked);
    if (!name) {
        return unexpected{name.error()};
    }
    auto etcd = reach_cluster(in, cluster);
    if (!etcd) {
        return unexpected{etcd.error()};
    }
    if (const auto known = asked.is_file ? find_record(cluster, asked.target) : std::nullopt;
        known && known->is_revoked) {
        return failed_because(asked.target + " is revoked: get a new certificate from your CA");
    }
    if (auto found =
            asked.tenant.empty() ? outcome<>{} : commands::require_tenant(in, asked.tenant);
        !found) {
        return found;
    }
    // An interrupted revocation or a restore may have left the rights of an earlier holder.
    const records earlier = records_named(cluster, {*name, asked.tenant});
    if (!earlier.empty() && std::ranges::all_of(earlier, &recorded_certificate::is_revoked)) {
        if (auto removed = remove_rights(in, *etcd, earlier); !removed) {
            return removed;
        }
    }
    const certificate own = provide_certificate(cluster, asked);
    outcome<> granted;
    if (!asked.znodes.empty()) {
        granted = grant_znodes(in.server(), own, asked.znodes);
    }
    if (granted && !asked.key_prefixes.empty()) {
        granted = grant_keys(*etcd, *name, asked.key_prefixes);
    }
    if (!granted) {
        in.output().remark("the rights are not complete: repeat this command");
        return granted;
    }
    const auto folder =
        asked.is_file ? "" : cluster.client_credential(*name, asked.tenant).parent_path();
    return report_issue(in, *etcd, own, folder);
}

/// Needs no server, so that it also works after the certificates have expired.
outcome<> renew(shell& in, const cluster_folder& cluster, const request& asked) {
    const std::optional<authority::host> server =
        asked.tenant.empty() ? find_host(cluster, asked.target) : std::nullopt;
    const std::filesystem::path file =
        server ? cluster.root() / server->name / authority::server_credential_name
               : cluster.client_credential(asked.target, asked.tenant);
    const auto previous =
        server || is_application_name(asked.target) ? find_record(cluster, file) : std::nullopt;
    if (!previous || (previous->is_revoked && !server)) {
        return failed_as(
            exit_code::no_node,
            fmt::format(
                "{} has no certificate from this cluster's CAs that could be renewed: see {} list. "
                "That of a tenant needs --tenant",
                text::printable(asked.target),
                own_command(in)
            )
        );
    }
    const certificate made = server
                                 ? cluster.issue_server(server->name, asked.days)
                                 : cluster.issue_client({asked.target, asked.tenant}, asked.days);
    const std::string folder = word_of(file.parent_path());
    std::string sentences =
        fmt::format("{} has a new certificate until {}", asked.target, made.expiry_date());
    if (server && authority::is_loopback_host(server->name)) {
        sentences += "\nA server that runs in its folder reads it within two seconds.";
    } else if (server) {
        sentences +=
            fmt::format("\nInstall it: conclaved install {} --ssh {}", folder, server->name);
    } else if (asked.target != authority::operator_name || !asked.tenant.empty()) {
        write_application_folder(cluster, {asked.target, asked.tenant});
        sentences += fmt::format("\nCopy {} to the application.", folder);
    }
    if (!previous->is_revoked && !previous->has_expired()) {
        sentences += fmt::format(
            "\nThe previous certificate stays valid until {}. Once the new one is in use, "
            "revoke it: {} revoke {}",
            previous->expiry_date(),
            own_command(in),
            word_of(previous->file)
        );
    }
    in.print(answer::done{std::move(sentences)});
    return {};
}

/// Refuses what would lock the operator out, or take a member out of the ensemble by mistake.
outcome<records> records_to_revoke(shell& in, const cluster_folder& cluster, const request& asked) {
    records found;
    if (asked.is_file) {
        found.push_back({authority::read_holder(asked.target), {}, false});
    } else {
        found = records_named(cluster, {asked.target, asked.tenant});
    }
    if (found.empty() || asked.target.empty()) {
        return failed_as(
            exit_code::no_node,
            fmt::format(
                "there is no certificate named \"{}\": see {} list. That of a tenant needs "
                "--tenant",
                text::printable(asked.target),
                own_command(in)
            )
        );
    }
    const auto is_among_found = [&](const std::filesystem::path& file) {
        const std::string fingerprint = authority::read_holder(file).fingerprint;
        return std::ranges::count(found, fingerprint, &certificate::fingerprint) != 0;
    };
    const auto is_member_among_found = [&](const authority::host& each) {
        const auto file = cluster.root() / each.name / authority::server_credential_name;
        return each.is_member &&
               ((asked.tenant.empty() && each.name == text::lower_case(asked.target)) ||
                (exists(file) && is_among_found(file)));
    };
    if (is_among_found(cluster.client_credential(authority::operator_name)) ||
        std::ranges::any_of(cluster.hosts(), is_member_among_found)) {
        return misused(fmt::format(
            "the cluster needs the certificate of {0}: run {1} renew {0}, which shows how to "
            "revoke the previous one",
            found.front().name,
            own_command(in)
        ));
    }
    return found;
}

outcome<> revoke(shell& in, const cluster_folder& cluster, const request& asked) {
    const auto found = records_to_revoke(in, cluster, asked);
    if (!found) {
        return unexpected{found.error()};
    }
    for (const certificate& each : *found) {
        cluster.record_revocation(each);
    }
    auto etcd = reach_cluster(in, cluster);
    outcome<> done = etcd ? outcome<>{} : outcome<>{unexpected{etcd.error()}};
    done = done && !asked.is_file ? remove_rights(in, *etcd, *found) : done;
    if (!done) {
        in.output().remark("the revocation is not complete: repeat this command");
        return done;
    }
    const std::string name = text::without_controls(found->front().name);
    in.print(answer::done{
        asked.is_file
            ? fmt::format("revoked one certificate of {}; its others keep their rights", name)
            : fmt::format("revoked all certificates of {}, and removed its rights", name)});
    return {};
}

/// Without a server, it still shows the expiry dates, which may be the reason.
outcome<> list(shell& in, const cluster_folder& cluster, const std::string& tenant) {
    auto etcd = reach_cluster(in, cluster);
    answer::table all{{"name", "status", "expires", "id", "znodes", "keys"}, {}};
    for (const recorded_certificate& each : cluster.certificates()) {
        if (!tenant.empty() && each.tenant != tenant) {
            continue;
        }
        outcome<std::pair<std::string, std::string>> rights = std::pair<std::string, std::string>{};
        if (each.is_revoked || (each.tenant.empty() && find_host(cluster, each.name))) {
            rights->first = rights->second = "none";
        } else if (each.tenant.empty() && each.name == authority::operator_name) {
            rights->first = rights->second = "all";
        } else if (etcd) {
            rights = describe_rights(in, *etcd, each);
        }
        if (!rights) {
            return unexpected{rights.error()};
        }
        all.rows.push_back(
            {text::without_controls(each.name),
             each.is_revoked      ? "revoked"
             : each.has_expired() ? "expired"
                                  : "valid",
             each.expiry_date(),
             each.file.stem(),
             rights->first,
             rights->second}
        );
    }
    in.print(all);
    return etcd ? outcome<>{} : outcome<>{unexpected{etcd.error()}};
}

} // namespace

outcome<> revoke_all_of_tenant(shell& in, const std::string& tenant) {
    if (in.chosen().cluster.empty()) {
        return {};
    }
    try {
        const cluster_folder cluster{in.chosen().cluster};
        const auto held = cluster.lock();
        if (auto connected = in.must_be_connected(); !connected) {
            return connected;
        }
        for (const recorded_certificate& each : cluster.certificates()) {
            each.tenant == tenant ? cluster.record_revocation(each) : void();
        }
        return exchange_revocations(in.server(), cluster);
    } catch (const std::runtime_error& problem) {
        return failed_because(problem.what());
    }
}

outcome<> run(shell& in, const arguments& given) {
    const auto asked = parse_request(given);
    if (!asked) {
        return unexpected{asked.error()};
    }
    if (!in.chosen().tenant.empty()) {
        return misused("cert needs the operator's connection: start the shell without --tenant");
    }
    if (in.chosen().cluster.empty()) {
        return misused(
            "cert needs the folder that conclaved init has written: name it with --cluster DIR, or "
            "its profile with @NAME"
        );
    }
    try {
        const cluster_folder cluster{in.chosen().cluster};
        const auto held = cluster.lock();
        switch (asked->what) {
        case verb::issue:
            return issue(in, cluster, *asked);
        case verb::renew:
            return renew(in, cluster, *asked);
        case verb::revoke:
            return revoke(in, cluster, *asked);
        case verb::list:
            break;
        }
        return list(in, cluster, asked->tenant);
    } catch (const std::runtime_error& problem) {
        return failed_because(problem.what());
    }
}

} // namespace conclave::shell::cert
