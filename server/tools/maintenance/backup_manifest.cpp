/// The manifest as JSON.
#include "server/tools/maintenance/backup_directory.hpp"
#include "server/tools/maintenance/later_version.hpp"

#include <conclave/output.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::maintenance {

namespace {

using json = nlohmann::ordered_json;

constexpr int manifest_version = 1;

std::string hexadecimal(std::uint64_t number) {
    return fmt::format("0x{:x}", number);
}

std::uint64_t number_of(const json& text) {
    const auto digits = text.get<std::string>();
    const auto number = digits.starts_with("0x")
                            ? text::to_number<std::uint64_t>(digits.substr(2), 16)
                            : std::nullopt;
    if (!number) {
        throw std::invalid_argument{fmt::format("\"{}\" is not a hexadecimal number", digits)};
    }
    return *number;
}

zxid zxid_of(const json& text) {
    return zxid{static_cast<std::int64_t>(number_of(text))};
}

json chain_json(const zab::chain_hash& chain) {
    return json::array({hexadecimal(chain.high), hexadecimal(chain.low)});
}

zab::chain_hash chain_of(const json& both) {
    return {number_of(both.at(0)), number_of(both.at(1))};
}

/// The name of a file in the directory of the backup. A path to any other directory is refused,
/// because the file may be read and removed.
std::string file_of(const json& told) {
    auto name = told.get<std::string>();
    if (name.empty() || name.find('/') != std::string::npos || name.starts_with('.')) {
        throw std::invalid_argument{fmt::format("\"{}\" is not a valid file name", name)};
    }
    return name;
}

json snapshot_json(const backup_snapshot& of) {
    return {
        {"file", of.file},
        {"zxid", to_string(of.at.at)},
        {"chain", chain_json(of.at.chain)},
        {"time_ms", of.time_ms},
        {"digest", of.digest},
        {"size_bytes", of.size_bytes},
        {"node_count", of.node_count},
        {"key_count", of.key_count}};
}

json log_json(const backup_log& of) {
    return {
        {"file", of.file},
        {"behind", to_string(of.behind)},
        {"last", to_string(of.last.at)},
        {"chain", chain_json(of.last.chain)},
        {"time_ms", of.time_ms},
        {"size_bytes", of.size_bytes},
        {"transaction_count", of.transaction_count}};
}

backup_snapshot snapshot_of(const json& told) {
    return {
        file_of(told.at("file")),
        {zxid_of(told.at("zxid")), chain_of(told.at("chain"))},
        told.at("time_ms").get<std::int64_t>(),
        told.at("digest").get<std::string>(),
        told.at("size_bytes").get<std::int64_t>(),
        told.at("node_count").get<std::int64_t>(),
        told.value("key_count", std::int64_t{0})}; // earlier versions do not write it
}

backup_log log_of(const json& told) {
    return {
        file_of(told.at("file")),
        zxid_of(told.at("behind")),
        {zxid_of(told.at("last")), chain_of(told.at("chain"))},
        told.at("time_ms").get<std::int64_t>(),
        told.at("size_bytes").get<std::int64_t>(),
        told.at("transaction_count").get<std::int64_t>()};
}

/// @throws nlohmann::json::exception, std::invalid_argument
backup_manifest manifest_of(const json& told) {
    if (told.at("format").get<int>() > manifest_version) {
        throw std::invalid_argument{std::string{later_version}};
    }
    backup_manifest read;
    read.cluster = told.at("cluster").get<std::string>();
    for (const json& each : told.at("series")) {
        backup_series& series = read.series.emplace_back();
        series.snapshot = snapshot_of(each.at("snapshot"));
        for (const json& log : each.at("logs")) {
            const zxid end = series.end().at;
            series.logs.push_back(log_of(log));
            if (series.logs.back().behind != end) {
                throw std::invalid_argument{
                    fmt::format("transactions after zxid {} are missing", to_string(end))};
            }
        }
    }
    return read;
}

} // namespace

std::string to_json(const backup_manifest& manifest) {
    json told{
        {"format", manifest_version}, {"cluster", manifest.cluster}, {"series", json::array()}};
    for (const backup_series& each : manifest.series) {
        json logs = json::array();
        for (const backup_log& log : each.logs) {
            logs.push_back(log_json(log));
        }
        told["series"].push_back({{"snapshot", snapshot_json(each.snapshot)}, {"logs", logs}});
    }
    return told.dump(2) + "\n";
}

result<backup_manifest, std::string> parse_manifest(bytes_view text) {
    try {
        return manifest_of(json::parse(text));
    } catch (const std::exception& problem) { // of the two libraries above
        return unexpected{std::string{problem.what()}};
    }
}

} // namespace conclave::maintenance
