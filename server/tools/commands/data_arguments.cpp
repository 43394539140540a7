#include "server/tools/commands/data_arguments.hpp"

#include "server/tools/commands/command_parser.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <filesystem>

namespace conclave {

namespace fs = std::filesystem;

void add_log_directory(CLI::App& to, std::string& directory, const std::string& otherwise) {
    to.add_option("--log-dir", directory, "dataLogDir of the server. " + otherwise)
        ->option_text("DIRECTORY");
}

std::optional<configuration::loaded>
load_named_configuration(const std::string& file, configuration::load_options options) {
    configuration::loaded read = configuration::load(file, options);
    if (read.usable()) {
        return read;
    }
    // Each line of another kind of text file would be an error.
    if (read.values.data_directory.empty() && read.diagnostics.size() > 1) {
        fmt::print(
            stderr, "{} sets no dataDir, so it is not the configuration file of a server\n", file
        );
        return std::nullopt;
    }
    for (const configuration::diagnostic& each : read.diagnostics) {
        fmt::print(stderr, "{}\n", to_string(each));
    }
    return std::nullopt;
}

std::optional<maintenance::data_place> find_data(const std::string& given, std::string log) {
    std::error_code failed;
    if (fs::is_regular_file(given, failed)) {
        const auto read = load_named_configuration(given, {.is_for_server = false});
        if (!read) {
            return std::nullopt;
        }
        return maintenance::data_place{read->values.data_directory, read->values.log_directory};
    }
    fs::path directory = fs::path{given}.lexically_normal();
    if (!directory.has_filename()) {
        directory = directory.parent_path();
    }
    if (directory.filename() == "conclave" && !fs::exists(directory / "conclave", failed)) {
        directory = directory.parent_path(); // the folder in dataDir was named
    }
    if (!fs::exists(directory / "conclave", failed) &&
        fs::exists(directory / "member" / "conclave", failed)) {
        directory /= "member"; // the layout of the program etcd
    }
    return maintenance::data_place{directory.empty() ? "." : directory.string(), std::move(log)};
}

std::optional<maintenance::data_place> find_place(const std::string& given, std::string log) {
    std::error_code failed;
    const fs::path ending = fs::path{given}.extension();
    if ((ending == ".cfg" || ending == ".conf" || ending == ".properties") &&
        !fs::exists(given, failed)) {
        fmt::print(
            stderr,
            "there is no configuration file {}: correct the name. If it names a directory, create "
            "the directory first\n",
            given
        );
        return std::nullopt;
    }
    if (!fs::is_regular_file(given, failed) || maintenance::is_zookeeper_snapshot(given)) {
        return maintenance::data_place{given, std::move(log)};
    }
    if (!log.empty()) {
        fmt::print(
            stderr,
            "the configuration file {} already determines the log directory: omit {}\n",
            given,
            log
        );
        return std::nullopt;
    }
    return find_data(given, {});
}

void target_arguments::add_options(CLI::App& to) {
    auto* const by_zxid = add_option(
        to,
        "--to-zxid",
        "ZXID",
        to_zxid,
        "Restore the state as of this zxid, such as 0x100000001. Default: the latest state in the "
        "backup"
    );
    add_option(
        to,
        "--to-time",
        "TIME",
        to_time,
        "Point-in-time restore: restore the state as of this time, given in UTC, such as "
        "2026-11-27T20:15:03Z, or in milliseconds since 1970. Default: the latest state in the "
        "backup"
    )
        ->excludes(by_zxid);
}

std::string
target_arguments::parse(const CLI::App& given, maintenance::backup_target& target) const {
    target.at = text::parse_zxid(to_zxid);
    target.time_ms = maintenance::parse_time(to_time);
    if (given.count("--to-zxid") > 0 && !target.at) {
        return fmt::format(
            "invalid --to-zxid \"{}\": expected a number such as 0x100000001", to_zxid
        );
    }
    if (given.count("--to-time") > 0 && !target.time_ms) {
        return fmt::format(
            "invalid --to-time \"{}\": expected a UTC time such as 2026-11-27T20:15:03Z, or "
            "milliseconds since 1970",
            to_time
        );
    }
    return {};
}

} // namespace conclave
