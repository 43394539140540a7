#include "client/shell/cert/znode_grants.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <set>

namespace conclave::shell::cert {

namespace {

constexpr std::string_view revoked_root = "/zookeeper/access/revoked";

std::string grant_path(const authority::certificate& of) {
    std::string path = "/zookeeper/access/grants/x509:";
    for (const char each : of.subject) {
        path += each == '%' ? "%25" : each == '/' ? "%2F" : std::string{each};
    }
    return path;
}

/// Leaves a znode that exists as it is.
outcome<> create_missing(connection& at, const std::string& path, const bytes& data = {}) {
    for (std::size_t end = 0; end != std::string::npos;) {
        end = path.find('/', end + 1);
        const std::string part = path.substr(0, end);
        const auto made =
            at.ask(client::operation::create{part, part == path ? data : bytes{}, {}});
        if (!made && made.error() != errc::node_exists) {
            return failed_with(made.error(), part);
        }
    }
    return {};
}

} // namespace

outcome<std::vector<std::string>> granted_znodes(connection& at, const authority::certificate& to) {
    const auto read = at.ask(client::operation::get{grant_path(to)});
    if (!read && read.error() != errc::no_node) {
        return failed_with(read.error(), grant_path(to));
    }
    std::vector<std::string> paths;
    for (const std::string_view each : text::split(read ? bytes_view{read->data} : "", '\n')) {
        if (!each.empty()) {
            paths.emplace_back(each);
        }
    }
    return paths;
}

outcome<> grant_znodes(
    connection& at, const authority::certificate& to, const std::vector<std::string>& paths
) {
    const std::string grant = grant_path(to);
    if (paths.empty()) {
        const auto removed = at.ask(client::operation::remove{grant});
        return removed || removed.error() == errc::no_node
                   ? outcome<>{}
                   : outcome<>{failed_with(removed.error(), grant)};
    }
    for (const std::string& each : paths) {
        if (auto made = create_missing(at, each); !made) {
            return made;
        }
    }
    if (auto made = create_missing(at, grant); !made) {
        return made;
    }
    const auto written =
        at.ask(client::operation::set{grant, fmt::format("{}\n", fmt::join(paths, "\n"))});
    return written ? outcome<>{} : outcome<>{failed_with(written.error(), grant)};
}

outcome<> exchange_revocations(connection& at, const authority::cluster_folder& with) {
    const std::string root{revoked_root};
    if (const auto synced = at.ask(client::operation::sync{}); !synced) {
        return failed_with(synced.error(), root);
    }
    const auto listed = at.ask(client::operation::get_children{root});
    if (!listed && listed.error() != errc::no_node) {
        return failed_with(listed.error(), root);
    }
    std::set<std::string> published;
    if (listed) {
        published.insert(listed->names.begin(), listed->names.end());
    }
    for (const authority::recorded_certificate& each : with.certificates()) {
        if (each.is_revoked == published.contains(each.fingerprint)) {
            continue;
        }
        if (!each.is_revoked) {
            with.record_revocation(each);
        } else if (auto made = create_missing(at, root + '/' + each.fingerprint, each.subject);
                   !made) {
            return made;
        }
    }
    return {};
}

} // namespace conclave::shell::cert
