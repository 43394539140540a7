#include "server/tools/commands/takeover/conversion.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/configuration/known_keys.hpp"
#include "server/configuration/resolve_sasl.hpp"
#include "server/configuration/values.hpp"
#include "server/tools/commands/takeover/implied_settings.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/renumbering.hpp"
#include "server/tools/maintenance/refusal.hpp"

#include <conclave/jaas_file.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <array>
#include <netdb.h>
#include <unistd.h>

namespace conclave {

namespace {

namespace fs = std::filesystem;
using configuration::lower_case;

constexpr std::string_view jaas_key = "java.security.auth.login.config";

/// The operator must agree before one of these is dropped.
bool is_protection(std::string_view key) {
    return key.starts_with("authProvider.") || key.ends_with(".ocsp") ||
           key == "ssl.authProvider" || key.ends_with(".context.supplier.class") ||
           key == "quorum.auth.serverRequireSasl";
}

std::string escaped(std::string_view text, std::string_view special) {
    std::string made;
    for (const char each : text) {
        if (static_cast<unsigned char>(each) < ' ') {
            made += fmt::format("\\u{:04x}", static_cast<int>(each));
        } else {
            made += special.find(each) != std::string_view::npos ? std::string{'\\', each}
                                                                 : std::string{each};
        }
    }
    return made;
}

std::string line_of(std::string_view key, std::string_view value) {
    return fmt::format("{}={}\n", escaped(key, "\\=: #!"), escaped(value, "\\"));
}

std::string name_of_this_machine() {
    std::array<char, NI_MAXHOST> name{};
    ::gethostname(name.data(), name.size() - 1);
    addrinfo wanted{};
    wanted.ai_flags = AI_CANONNAME;
    addrinfo* found = nullptr;
    if (::getaddrinfo(name.data(), nullptr, &wanted, &found) != 0) {
        return name.data();
    }
    std::string full = found->ai_canonname;
    ::freeaddrinfo(found);
    return full;
}

/// An address by which this machine reaches a listener.
endpoint reachable(const endpoint& listener) {
    return {fence::is_wildcard(listener.host) ? "127.0.0.1" : listener.host, listener.port};
}

class converter {
public:
    converter(const zookeeper_process& old, const conversion_order& order, service_files& files)
        : old_(old), order_(order), files_(files) {}

    conversion run() {
        require_all_sources();
        take_settings();
        add_implied_settings();
        renumber_servers();
        set_directories();
        set_client_listeners();
        set_admin_endpoint();
        set_metrics_endpoint();
        set_source();
        set_peer_protection();
        keep_rule_for_expired_certificates();
        for (const auto& [key, value] : order_.overrides) {
            settings_[key] = value;
        }
        drop_unsupported();
        make_files_readable();
        return std::move(made_);
    }

private:
    template <class... Arguments>
    void differs(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
        made_.differences.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
    }

    /// Returns what the new file will have.
    [[nodiscard]] std::string
    value_of(std::string_view key, std::string_view otherwise = {}) const {
        for (const auto* const among : {&order_.overrides, &std::as_const(settings_)}) {
            if (const auto found = among->find(std::string{key}); found != among->end()) {
                return found->second;
            }
        }
        return std::string{otherwise};
    }

    [[nodiscard]] bool was_on(std::string_view key) const {
        return lower_case(old_.setting(key)) == "true";
    }

    void require_all_sources() {
        for (const std::string& each : old_.unread_sources) {
            if (order_.waived.contains(each)) {
                differs("the flags in {} are left out, as --waive allows", text::printable(each));
            } else {
                made_.problems.push_back(fmt::format(
                    "cannot read {0}, from which Java has read ZooKeeper's flags. Run the command "
                    "as root; or give the settings in it with -D, and add --waive {0}",
                    text::without_controls(each)
                ));
            }
        }
    }

    /// Takes only what has an effect in ZooKeeper. A line with the prefix has none there.
    void take_settings() {
        for (const property& each : old_.flags) {
            settings_[std::string{configuration::canonical_key(each.key)}] = each.value;
        }
        for (const std::string& each : old_.ignored_flags) {
            differs(
                "-D{} is left out, because ZooKeeper ignores that Java flag", text::printable(each)
            );
        }
        if (std::string warning = old_.warning_about_edits(); !warning.empty()) {
            made_.differences.push_back(std::move(warning));
        }
        for (const property& each : old_.lines) {
            if (is_name_of_flag(each.key)) {
                differs(
                    "{} is left out, because ZooKeeper ignores that line of its file",
                    text::printable(each.key)
                );
            } else if (each.key != "dynamicConfigFile" && each.key != "version") {
                settings_[each.key] = each.value;
            }
        }
        if (settings_.erase("initLimit") + settings_.erase("syncLimit") != 0) {
            differs(
                "electionTimeout ({} ms) replaces initLimit and syncLimit",
                value_of("electionTimeout", "1000")
            );
        }
    }

    void add_implied_settings() {
        for (const auto& [key, value, reason] : implied_settings(old_)) {
            if (order_.overrides.contains(key)) {
                continue;
            }
            if (value.empty()) {
                made_.problems.push_back(fmt::format(
                    "{}, and ZooKeeper did not answer a test; add -D {}=VALUE", reason, key
                ));
            } else {
                settings_[key] = value;
                differs("{}={} keeps the present behavior, because {}", key, value, reason);
            }
        }
    }

    void renumber_servers() {
        const takeover::renumbering new_ids{old_.members};
        // Only a standalone server can keep an id that is too high, and it needs none.
        if (old_.my_id && new_ids(*old_.my_id).value <= server_id_max) {
            made_.my_id = new_ids(*old_.my_id);
        }
        std::vector<std::string> changes;
        for (const auto& [from, to] : new_ids.changes()) {
            for (const std::string prefix : {"server.", "weight."}) {
                if (auto line = settings_.extract(prefix + to_string(from))) {
                    settings_[prefix + to_string(to)] = std::move(line.mapped());
                }
            }
            changes.push_back(fmt::format("{} becomes {}", from.value, to.value));
        }
        if (changes.empty()) {
            return;
        }
        for (const auto& [group, ids] : new_ids(old_.members).groups) {
            std::string& line = settings_[fmt::format("group.{}", group)];
            line.clear();
            for (const server_id id : ids) {
                line += (line.empty() ? "" : ":") + to_string(id);
            }
        }
        differs("the highest server id is {}, so {}", server_id_max, fmt::join(changes, ", "));
    }

    void set_directories() {
        settings_["dataDir"] = order_.data_directory;
        if (settings_.erase("dataLogDir") != 0 &&
            old_.setting("dataLogDir") != old_.setting("dataDir") &&
            !order_.overrides.contains("dataLogDir")) {
            differs(
                "the log is in {}; for a disk of its own, add -D dataLogDir=DIRECTORY",
                order_.data_directory
            );
        }
    }

    [[nodiscard]] std::optional<endpoint> listener_at(std::string_view port) const {
        const auto found =
            std::ranges::find(listeners_, text::to_number<std::uint16_t>(port), &endpoint::port);
        return found == listeners_.end() ? std::nullopt : std::optional{*found};
    }

    /// To Java, 0.0.0.0 means both address families, so only the open socket shows the address. A
    /// line without a client host lets the setting decide.
    void set_client_listeners() {
        for (auto& [key, value] : settings_) {
            for (const std::string_view any : {";0.0.0.0:", ";[::]:", ";[0:0:0:0:0:0:0:0]:"}) {
                for (auto at = value.find(any);
                     key.starts_with("server.") && at != std::string::npos;
                     at = value.find(any)) {
                    value.replace(at, any.size(), ";");
                }
            }
        }
        const ensemble_server none;
        const ensemble_server& own = old_.own_line() != nullptr ? *old_.own_line() : none;
        plain_ = set_listener("clientPort", own.client);
        if (!set_listener("secureClientPort", own.secure_client) && !plain_) {
            made_.problems.push_back(fmt::format(
                "ZooKeeper ({}) has no client port open in this network; wait until it has "
                "started, and run the command where ZooKeeper runs",
                old_.name()
            ));
        }
    }

    std::optional<endpoint>
    set_listener(const std::string& port_key, const std::optional<endpoint>& of_line) {
        std::optional<endpoint> open = old_.listener_for(port_key, of_line);
        settings_.erase(port_key + "Address");
        if (open && (!of_line || fence::is_wildcard(of_line->host))) {
            settings_[port_key + "Address"] = open->host;
        }
        return open;
    }

    /// The switch and backups need the endpoint, also where ZooKeeper had none. It shows more than
    /// ZooKeeper's AdminServer, so it asks other machines for the token.
    void set_admin_endpoint() {
        const std::optional<endpoint> before =
            listener_at(old_.setting("admin.serverPort", "8080"));
        const auto is_remote = [](const endpoint& each) {
            return !fence::is_wildcard(each.host) && !is_loopback(each.host);
        };
        const bool has_other_hosts =
            is_ensemble() &&
            std::ranges::any_of(takeover::election_addresses(old_.members), is_remote);
        const auto is_ip_v6 = [](const endpoint& each) {
            return each.host.find(':') != std::string::npos;
        };
        int port = 2180;
        while (listener_at(std::to_string(port))) {
            ++port;
        }
        settings_["admin.enableServer"] = "true";
        settings_["admin.serverPort"] = std::to_string(port);
        settings_["admin.serverAddress"] = !has_other_hosts
                                               ? before.value_or(endpoint{"127.0.0.1"}).host
                                           : std::ranges::any_of(listeners_, is_ip_v6) ? "::"
                                                                                       : "0.0.0.0";
        const std::string host = value_of("admin.serverAddress");
        if (!is_loopback(host)) {
            settings_["admin.requireAuthorization"] = settings_["takeover.publicStatus"] = "true";
        }
        differs(
            "the admin endpoint {} port {} of {}{}",
            before ? fmt::format("moves from port {} to", before->port) : "is new, on",
            value_of("admin.serverPort"),
            host,
            value_of("admin.requireAuthorization") == "true"
                ? fmt::format(", and requires the token in {}/admin-token", order_.data_directory)
                : ""
        );
    }

    void set_metrics_endpoint() {
        const std::optional<endpoint> open =
            listener_at(old_.setting("metricsProvider.httpPort", "7000"));
        if (open &&
            old_.setting("metricsProvider.className").ends_with(".PrometheusMetricsProvider")) {
            settings_["metricsProvider.httpHost"] = open->host;
            settings_["metricsProvider.public"] = "true";
        }
    }

    [[nodiscard]] bool is_ensemble() const {
        const std::size_t count = old_.members.servers.size();
        return count > 1 ||
               (count == 1 && lower_case(old_.setting("standaloneEnabled")) == "false");
    }

    void set_source() {
        if (!is_ensemble()) {
            return set_source_files();
        }
        if (!old_.my_id) {
            made_.problems.push_back(fmt::format(
                "cannot read the file myid in {}; run the command as root",
                old_.absolute(old_.setting("dataDir")).string()
            ));
        }
        std::vector<std::string> addresses;
        for (const endpoint& each : takeover::quorum_addresses(old_.members)) {
            // The certificate of this server names its machine, and hardly ever 127.0.0.1.
            const bool needs_name = fence::is_wildcard(each.host) && was_on("sslQuorum");
            addresses.push_back(to_string(
                needs_name ? endpoint{name_of_this_machine(), each.port} : reachable(each)
            ));
            if (needs_name) {
                differs(
                    "takeover.quorum names this server {}; if its certificate has another name, "
                    "change that with -D",
                    addresses.back()
                );
            }
        }
        settings_["takeover.quorum"] = fmt::format("{}", fmt::join(addresses, ","));
        if (plain_) {
            settings_["takeover.from"] = to_string(reachable(*plain_));
        }
        if (was_on("quorum.auth.serverRequireSasl")) {
            settings_["takeover.jaasFile"] = value_of(jaas_key);
            for (const auto& [from, to] :
                 {std::pair{"quorum.auth.learner.saslLoginContext", "takeover.jaasSection"},
                  {"quorum.auth.kerberos.servicePrincipal", "takeover.servicePrincipal"}}) {
                if (!old_.setting(from).empty()) {
                    settings_[to] = old_.setting(from);
                }
            }
        }
    }

    /// ZooKeeper's own file may have relative paths, and may be gone before the move is final.
    void set_source_files() {
        const auto open = plain_ ? plain_ : listener_at(old_.setting("secureClientPort"));
        if (order_.overrides.contains("takeover.files")) {
            settings_["takeover.from"] = open ? to_string(reachable(*open)) : "";
            return;
        }
        const std::string data = old_.setting("dataDir");
        const std::string log = old_.setting("dataLogDir", data);
        for (const std::string& each : std::set{data, log}) {
            require_access(each);
        }
        std::string content = line_of("dataDir", old_.absolute(data).string()) +
                              line_of("dataLogDir", old_.absolute(log).string());
        if (open) {
            content += line_of("clientPort", std::to_string(open->port));
            content += line_of("clientPortAddress", reachable(*open).host);
        }
        own_files_.insert(settings_["takeover.files"] = files_.add("zookeeper.cfg", content));
    }

    void require_access(const std::string& given) {
        constexpr std::string_view reason = "a standalone ZooKeeper is followed through its files";
        const fs::path folder = old_.absolute(given);
        if (std::error_code ignored; !fs::equivalent(folder, old_.reach(given), ignored)) {
            made_.problems.push_back(fmt::format(
                "{}, but {} is in a container; name its path on this host with -D "
                "takeover.files=DIRECTORY",
                reason,
                folder.string()
            ));
        } else if (!files_.can_read(folder / "version-2")) {
            made_.problems.push_back(fmt::format(
                "{0}, but the user {1} cannot read {2}. Allow it, for example with usermod -aG "
                "zookeeper {1}, or with setfacl -R -m u:{1}:rX,d:u:{1}:rX {2}",
                reason,
                files_.user(),
                folder.string()
            ));
        } else if (files_.is_hidden_from_service(folder)) {
            differs(
                "{0}, but the systemd service cannot see {1}. Before you start it, run systemctl "
                "edit conclave, and add BindReadOnlyPaths={1} and ProtectHome=read-only to the "
                "section [Service]",
                reason,
                folder.string()
            );
        }
    }

    void set_peer_protection() {
        const bool has_tls = lower_case(value_of("sslQuorum")) == "true";
        if (has_tls && !was_on("sslQuorum")) {
            settings_["takeover.sslQuorum"] = "false";
        }
        const bool had_sasl = was_on("quorum.auth.serverRequireSasl") && is_ensemble();
        if (had_sasl && has_tls) { // With this setting, a server without a certificate could join.
            settings_.erase("portUnification");
        }
        std::erase_if(settings_, [](const auto& each) {
            return each.first.starts_with("quorum.auth.");
        });
        if (had_sasl && has_tls && lower_case(value_of("portUnification")) != "true") {
            differs("the servers authenticate each other with certificates instead of SASL");
        } else if (had_sasl) {
            drop_protection(
                "quorum.auth.serverRequireSasl",
                "Conclave's servers authenticate each other only with certificates. To use TLS, "
                "give each server --ca and --key"
            );
        }
    }

    void keep_rule_for_expired_certificates() {
        for (const std::string prefix : {"ssl.", "ssl.quorum."}) {
            if (settings_.contains(prefix + "trustStore.location")) {
                settings_[prefix + "trustStore.allowExpired"] = "true";
            }
        }
    }

    void drop_protection(const std::string& key, std::string_view reason) {
        if (order_.waived.contains(key)) {
            return differs("the protection {} is dropped, as --waive allows", text::printable(key));
        }
        made_.problems.push_back(fmt::format(
            "{0} cannot be kept: {1}. To go without this protection, add --waive {0}",
            text::printable(key),
            reason
        ));
    }

    void drop_unsupported() {
        using configuration::support;
        std::vector<std::string> without_effect;
        std::erase_if(settings_, [&](const auto& each) {
            const auto& [key, value] = each;
            const configuration::key_rule* const rule = configuration::find_key(key);
            const bool is_foreign =
                key.starts_with("authProvider.") && !configuration::is_built_in_provider(value);
            if (order_.overrides.contains(key) ||
                (rule != nullptr && rule->level == support::honoured && !is_foreign)) {
                return false;
            }
            if (rule == nullptr || rule->level == support::without_meaning || value.empty() ||
                lower_case(value) == lower_case(rule->neutral)) {
                without_effect.push_back(text::printable(key));
            } else if (is_protection(key)) {
                drop_protection(
                    key, is_foreign ? "the new server cannot load Java classes" : rule->reason
                );
            } else {
                differs("{} is left out: {}", text::printable(key), rule->reason);
            }
            return true;
        });
        if (!without_effect.empty()) {
            differs(
                "these settings have no effect in Conclave, and are left out: {}",
                fmt::join(without_effect, ", ")
            );
        }
    }

    void make_files_readable() {
        for (auto& [key, value] : settings_) {
            const configuration::key_rule* const rule = configuration::find_key(key);
            if (key == jaas_key || key == "takeover.jaasFile") {
                value = readable_jaas_file(value);
            } else if (rule != nullptr && rule->holds == configuration::content::path && !own_files_.contains(value)) {
                value = readable(value);
            }
        }
    }

    [[nodiscard]] std::string content_of(const std::string& path) const {
        constexpr std::size_t size_max = std::size_t{16} << 20U;
        const auto content = configuration::read_file(old_.reach(path), size_max);
        if (!content) {
            maintenance::refuse(
                "{} {}; run the command as root", old_.absolute(path).string(), content.error()
            );
        }
        return *content;
    }

    /// Returns the absolute path of the file, or of a copy. A directory stays as it is.
    [[nodiscard]] std::string readable(const std::string& path) {
        std::error_code ignored;
        if (path.empty() || !fs::is_regular_file(old_.reach(path), ignored)) {
            return path;
        }
        const fs::path original = old_.absolute(path);
        if (fs::equivalent(original, old_.reach(path), ignored) && files_.can_read(original) &&
            !files_.is_hidden_from_service(original)) {
            return original;
        }
        return copy_of(original, content_of(path));
    }

    [[nodiscard]] std::string copy_of(const fs::path& original, std::string content) {
        const fs::path copy = files_.add(original.filename(), std::move(content));
        if (own_files_.insert(copy).second) {
            differs(
                "{} is a copy of {} for the user {}; renew it together with the original",
                copy.string(),
                original.string(),
                files_.user()
            );
        }
        return copy;
    }

    /// The file names keytabs, which may need copies too.
    [[nodiscard]] std::string readable_jaas_file(const std::string& location) {
        const std::string path = jaas::path_of(location);
        if (path.empty()) {
            return location;
        }
        const std::string original = content_of(path);
        std::string changed = original;
        for (const std::string& section :
             {value_of("sasl.serverconfig", "Server"),
              value_of("takeover.jaasSection", "QuorumLearner")}) {
            const auto modules = jaas::read_section(original, section);
            for (const jaas::login_module& each :
                 modules ? *modules : std::vector<jaas::login_module>{}) {
                const std::string before = '"' + each.option("keyTab") + '"';
                const std::string after =
                    '"' + readable(jaas::path_of(each.option("keyTab"))) + '"';
                for (auto at = changed.find(before); at != std::string::npos;
                     at = changed.find(before, at + after.size())) {
                    changed.replace(at, before.size(), after);
                }
            }
        }
        return changed == original ? readable(path) : copy_of(old_.absolute(path), changed);
    }

    const zookeeper_process& old_;
    const conversion_order& order_;
    service_files& files_;
    const std::vector<endpoint> listeners_ = old_.listeners();
    std::optional<endpoint> plain_;
    std::set<std::string> own_files_;
    conversion made_;
    std::map<std::string, std::string>& settings_ = made_.settings;
};

} // namespace

conversion
convert(const zookeeper_process& old, const conversion_order& order, service_files& files) {
    return converter{old, order, files}.run();
}

std::string to_file_text(const conversion& made, const zookeeper_process& old) {
    std::string text = fmt::format(
        "# Written by conclaved convert from {}.\n",
        old.configuration_file.empty()
            ? "the arguments of ZooKeeper"
            : text::without_controls(old.absolute(old.configuration_file).string())
    );
    std::string of_takeover = "\n# Remove the rest of this file when the move is final.\n";
    for (const auto& [key, value] : made.settings) {
        (key.starts_with("takeover.") ? of_takeover : text) += line_of(key, value);
    }
    return text + of_takeover;
}

} // namespace conclave
