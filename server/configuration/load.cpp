#include "server/configuration/load.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/configuration/entry_reader.hpp"
#include "server/configuration/java_flags.hpp"
#include "server/configuration/properties.hpp"
#include "server/configuration/protections.hpp"
#include "server/configuration/resolve_etcd.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::configuration {

namespace {

bool is_membership_key(std::string_view key) {
    return key.starts_with("server.") || key.starts_with("group.") || key.starts_with("weight.");
}

/// Nearly every file of ZooKeeper has these settings, so only a check mentions them.
void note_unused_timeouts(const draft& from, report& out) {
    for (const std::string_view key : {"initLimit", "syncLimit"}) {
        if (from.given.has(key)) {
            out.note(
                from.given.of(key),
                fmt::format(
                    "{} has no effect: electionTimeout ({} ms) sets how long servers wait for each "
                    "other",
                    key,
                    from.values.core.election_timeout.count()
                )
            );
        }
    }
}

/// @return false if the file has nothing but an error
bool read_entries(
    bytes_view text, const std::string& file, draft& into, report& out, load_options options
) {
    entry_reader reader(into, out, options.strict);
    for (std::uint32_t number = 0; const std::string_view each : options.properties) {
        const std::size_t sign = each.find('=');
        const std::string_view value = sign == std::string_view::npos ? "" : each.substr(sign + 1);
        reader.read_flag(each.substr(0, sign), value, {"options -D", ++number});
    }
    const std::size_t count_before = out.entries().size();
    const std::vector<property> entries = read_properties(text, file, out);
    if (entries.empty() && out.entries().size() > count_before &&
        out.entries().back().level == severity::error) {
        return false;
    }
    for (const property& entry : entries) {
        reader.read(entry.key, entry.value, {file, entry.line});
    }
    reader.finish();
    if (options.strict) {
        note_unused_timeouts(into, out);
    }
    return true;
}

void read_version(std::string_view text, const place& at, draft& into, report& out) {
    const auto version = text::to_number<std::uint64_t>(text, 16);
    if (!version) {
        out.error(at, fmt::format("version: \"{}\" is not a hexadecimal zxid", printable(text)));
        return;
    }
    into.values.members.version = *version;
}

/// The file that `dynamicConfigFile` names: membership and its version, nothing else.
void read_dynamic_file(draft& into, report& out, load_options options) {
    const std::string file = into.values.dynamic_configuration_file;
    if (file.empty()) {
        return;
    }
    const place named_at = into.given.of("dynamicConfigFile");
    if (!into.values.members.servers.empty()) {
        out.error(
            named_at,
            "with dynamicConfigFile, all server lines must be in the file that it names; move them "
            "there"
        );
    }
    const auto text = read_file(file, properties_size_bytes_max + 1);
    if (!text) {
        out.error(named_at, fmt::format("dynamicConfigFile={} {}", printable(file), text.error()));
        return;
    }
    entry_reader reader(into, out, options.strict);
    for (const property& entry : read_properties(*text, file, out)) {
        const place at{file, entry.line};
        if (entry.key == "version") {
            read_version(entry.value, at, into, out);
        } else if (is_membership_key(entry.key)) {
            reader.read(entry.key, entry.value, at);
        } else {
            out.error(
                at,
                fmt::format(
                    "{} is not allowed in a dynamic configuration file; move it to the main "
                    "configuration file",
                    printable(entry.key)
                )
            );
        }
    }
}

loaded finish(draft from, report& out, bool is_for_server = true) {
    const origins given = from.given;
    settings values = resolve(std::move(from), out);
    if (is_for_server) {
        check_protections(values, given, out);
    }
    return {std::move(values), out.entries()};
}

/// Without `myid`, a file is usable if it suits one of the servers that it lists.
loaded finish_as_any_server(const draft& from, const report& so_far) {
    const auto finish_as = [&](std::optional<server_id> id) {
        draft own = from;
        report out = so_far;
        own.my_id = id;
        return finish(std::move(own), out);
    };
    loaded outcome = finish_as(std::nullopt);
    for (const auto& [id, line] : from.values.members.servers) {
        if (!outcome.usable()) {
            outcome = finish_as(id);
        }
    }
    return outcome;
}

} // namespace

bool loaded::usable() const {
    return std::none_of(diagnostics.begin(), diagnostics.end(), [](const diagnostic& entry) {
        return entry.level == severity::error;
    });
}

loaded parse(bytes_view text, const std::string& file, load_options options) {
    report out;
    draft into(file);
    return read_entries(text, file, into, out, options)
               ? finish(std::move(into), out)
               : loaded{std::move(into.values), out.entries()};
}

loaded load(const std::string& path, load_options options) {
    report out;
    draft into(path);
    const auto text = read_file(path, properties_size_bytes_max + 1);
    if (!text) {
        // Nothing else is worth saying about a file that nobody has read.
        out.error({path, 0}, text.error());
        return {settings{}, out.entries()};
    }
    into.values.configuration_file = path;
    if (!read_entries(*text, path, into, out, options)) {
        return {std::move(into.values), out.entries()};
    }
    if (!options.reads_other_files) {
        into.has_all_files = into.values.dynamic_configuration_file.empty();
        return finish_as_any_server(into, out);
    }
    read_dynamic_file(into, out, options);
    if (options.is_for_server) {
        check_java_flags(into.given, {path, 0}, out);
    }
    inspect_data_directories(into, out);
    loaded outcome = finish(std::move(into), out, options.is_for_server);
    outcome.properties.assign(options.properties.begin(), options.properties.end());
    return outcome;
}

namespace {

/// Opens the port for etcd clients where no file could name it, unless another program has it.
void offer_etcd_port(draft& into) {
    if (into.client_port != etcd_default_port) {
        into.etcd_client_port = etcd_default_port;
        into.values.etcd.port_is_optional = true;
    }
}

} // namespace

loaded from_arguments(std::span<const std::string_view> arguments) {
    const place at{"command line", 0};
    constexpr std::array<std::string_view, 4> keys{
        "clientPort", "dataDir", "tickTime", "maxClientCnxns"};
    report out;
    draft into(at.file);
    if (arguments.size() < 2 || arguments.size() > keys.size()) {
        out.error(at, "expected: port datadir [ticktime] [maxcnxns]");
        return {settings{}, out.entries()};
    }
    entry_reader reader(into, out, false);
    for (std::size_t index = 0; index < arguments.size(); ++index) {
        reader.read(keys[index], arguments[index], at);
    }
    check_java_flags(into.given, at, out);
    offer_etcd_port(into);
    inspect_data_directories(into, out);
    return finish(std::move(into), out);
}

loaded without_file() {
    report out;
    draft into("default configuration");
    into.values.data_directory = settings{}.data_directory;
    into.values.core.tick = std::chrono::milliseconds{2'000};
    check_java_flags(into.given, {"default configuration", 0}, out);
    offer_etcd_port(into);
    inspect_data_directories(into, out);
    return finish(std::move(into), out);
}

} // namespace conclave::configuration
