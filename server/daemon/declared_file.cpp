#include "server/daemon/declared_file.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/configuration/properties.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace conclave {

namespace {

/// Has no size for a pipe, whose reader could wait without end.
std::string content_or_problem(const std::string& path) {
    std::error_code failed;
    const std::uintmax_t size = std::filesystem::file_size(path, failed);
    if (failed) {
        return failed.message();
    }
    auto read = configuration::read_file(
        path, std::min<std::uintmax_t>(size, properties_size_bytes_max) + 1
    );
    return read ? *std::move(read) : read.error();
}

bool has_moved(server_id id, const server_list& before, const server_list& after) {
    return before.servers.contains(id) && after.servers.contains(id) &&
           before.servers.at(id).addresses != after.servers.at(id).addresses;
}

} // namespace

std::optional<declared_lines> declared_file::look() {
    const std::string before = std::exchange(seen_, contents());
    if (seen_ != before || seen_ == taken_) {
        return std::nullopt;
    }
    declared_lines lines = load();
    if (contents() != seen_) {
        return std::nullopt;
    }
    taken_ = seen_;
    return lines;
}

declared_lines declared_file::peek() {
    if (const std::string found = contents(); found != parsed_) {
        lines_ = load();
        // An error may lie in another file, such as a certificate, and end without a change here.
        parsed_ = lines_ && contents() == found ? found : "";
    }
    return lines_;
}

std::string declared_file::contents() const {
    return content_or_problem(started_.values.configuration_file) + '\n' +
           content_or_problem(dynamic_path_);
}

declared_lines declared_file::load() {
    const configuration::settings& running = started_.values;
    const std::string& path = running.configuration_file;
    if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) {
        return unexpected{path + " is missing, or no regular file; put it back"};
    }
    configuration::loaded read = configuration::load(path, {.properties = started_.properties});
    dynamic_path_ = read.values.dynamic_configuration_file;
    for (const configuration::diagnostic& each : read.diagnostics) {
        // A misspelt server line would remove its server.
        const bool is_new_key =
            each.text.starts_with("unknown key") &&
            std::ranges::count(started_.diagnostics, each.text, &configuration::diagnostic::text) ==
                0;
        if (each.level == configuration::severity::error || is_new_key) {
            return unexpected{to_string(each)};
        }
    }
    if (!read.values.core.has_declared_members) {
        return unexpected{path + " lacks declaredMembers=true; add it, or restart this server"};
    }
    // Links outlast a wrong address, so the mistake would show only at some later failure.
    if (has_moved(running.server, running.members, read.values.members)) {
        return unexpected{
            path + " gives this server another address; correct its line, or restart this server"};
    }
    return std::move(read.values.members);
}

} // namespace conclave
