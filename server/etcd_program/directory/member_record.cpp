#include "server/etcd_program/directory/member_record.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/etcd_program/directory/private_files.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <stdexcept>

namespace conclave::as_etcd {

namespace {

constexpr std::string_view record_heading = "conclave member 1\n";
constexpr std::string_view record_ending = "end\n";

constexpr std::array<std::string_view, 4> state_names{"member", "importing", "forcing", "removed"};

std::optional<member_record> parse_record(std::string_view content) {
    std::map<std::string_view, std::string_view> fields;
    for (const std::string_view line : text::split(content, '\n')) {
        const std::size_t sign = line.find('=');
        fields.emplace(line.substr(0, sign), line.substr(sign + 1));
    }
    const auto server = parse_server_id(fields["server"]);
    const auto version = text::to_number<std::int64_t>(fields["members-version"], 16);
    const auto lineage = text::to_number<std::uint64_t>(fields["lineage"], 16);
    const auto* const state = std::ranges::find(state_names, fields["state"]);
    const auto hash = text::to_number<std::uint64_t>(fields["imported-hash"], 16);
    const auto database_time = text::to_number<std::int64_t>(fields["imported-time"]);
    const auto identity_time = text::to_number<std::int64_t>(fields["identity-time"]);
    std::optional<server_list> members = named_members_in(content);
    if (!content.starts_with(record_heading) || !content.ends_with(record_ending) || !server ||
        !version || !lineage || state == state_names.end() || !hash || !database_time ||
        !identity_time || !members || !members->servers.contains(*server)) {
        return std::nullopt;
    }
    return member_record{
        *server,
        *std::move(members),
        zxid{*version},
        *lineage,
        static_cast<member_state>(state - state_names.begin()),
        {*hash, *database_time, *identity_time}};
}

} // namespace

etcd::member_identity member_record::identity() const {
    return etcd::identity_in(members.servers.at(server)).value();
}

std::filesystem::path record_file(const std::string& data_directory) {
    return std::filesystem::path{data_directory} / "conclave-member";
}

std::optional<member_record> read_record(const std::string& data_directory) {
    constexpr std::size_t size_max = std::size_t{4} << 20U;
    const std::string path = record_file(data_directory);
    if (!std::filesystem::exists(path)) {
        return std::nullopt;
    }
    const auto content = configuration::read_file(path, size_max);
    if (!content) {
        throw std::runtime_error{fmt::format("{} {}", path, content.error())};
    }
    std::optional<member_record> found = parse_record(*content);
    if (!found) {
        throw std::runtime_error{fmt::format(
            "{} is damaged, or a later release has written it; remove only this file, "
            "and start with --initial-cluster-state=existing while other members run, or "
            "else with --force-new-cluster",
            path
        )};
    }
    return found;
}

void write_record(const std::string& data_directory, const member_record& record) {
    std::string content = fmt::format(
        "{}server={}\nmembers-version={:x}\nlineage={:x}\nstate={}\n"
        "imported-hash={:x}\nimported-time={}\nidentity-time={}\n",
        record_heading,
        record.server.value,
        record.version.value,
        record.lineage,
        state_names.at(static_cast<std::size_t>(record.state)),
        record.imported.hash,
        record.imported.database_time,
        record.imported.identity_time
    );
    for (const auto& [id, line] : record.members.servers) {
        content += fmt::format("server.{}={}\n", id.value, to_string(line));
    }
    write_private_file(record_file(data_directory), content.append(record_ending));
}

std::optional<server_list> named_members_in(std::string_view lines) {
    server_list found;
    for (const std::string_view line : text::split(lines, '\n')) {
        const std::size_t sign = line.find('=');
        if (line.starts_with("server.") &&
            !add_line(found, line.substr(0, sign), line.substr(sign + 1))) {
            return std::nullopt;
        }
    }
    for (const auto& [id, line] : found.servers) {
        if (id.value > server_id_max || !etcd::identity_in(line)) {
            return std::nullopt;
        }
    }
    return found;
}

} // namespace conclave::as_etcd
