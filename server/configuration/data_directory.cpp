#include "server/configuration/data_directory.hpp"

#include "server/configuration/values.hpp"

#include <conclave/text_encoding.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace conclave::configuration {

namespace {

/// A real one has a few bytes; Debian ships a sentence in its place.
constexpr std::size_t my_id_size_bytes_max = 1024;

/// Where Debian's package `zookeeper` has no number yet.
constexpr std::string_view placeholder = "replace this text";

void read_my_id(const std::string& path, draft& into, report& out) {
    const auto content = read_file(path, my_id_size_bytes_max);
    if (!content) {
        out.error({path, 0}, content.error());
        return;
    }
    const auto text = text::to_utf8(*content);
    if (!text) {
        out.error({path, 0}, fmt::format("the file {}", to_string(text.error())));
        return;
    }
    std::string_view line = *text;
    line = trim(line.substr(0, line.find_first_of("\r\n")));
    if (line.starts_with(placeholder)) {
        out.error(
            {path, 1},
            "this is the placeholder text of Debian's package; replace it with the number of this "
            "server, the N of its server.N line, or remove the file if the server is standalone"
        );
        return;
    }
    if (line == "-1" && into.values.members.servers.empty()) {
        return; // ZooKeeper's mark for a server without an id
    }
    const auto id = parse_integer(line, server_id_min, server_id_max);
    if (!id) {
        out.error(
            {path, 1},
            fmt::format(
                "not a valid server id: {}; write the number of this server, the N of its server.N "
                "line, or remove the file if the server is standalone",
                id.error()
            )
        );
        return;
    }
    into.my_id = server_id{static_cast<std::uint32_t>(*id)};
}

void check_existence(
    const std::string& directory, std::string_view key, const draft& of, report& out
) {
    std::error_code ignored;
    if (!std::filesystem::is_directory(directory, ignored)) {
        out.error(
            of.given.of(key),
            fmt::format(
                "{}: there is no directory \"{}\", and datadir.autocreate=false prevents its "
                "creation; create or mount it",
                key,
                printable(directory)
            )
        );
    }
}

} // namespace

result<bytes, std::string> read_file(const std::string& path, std::size_t size_max) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored)) {
        return unexpected{std::string("cannot be read: it is a directory")};
    }
    errno = 0;
    std::ifstream file(path, std::ios::binary);
    bytes content(size_max, '\0');
    if (file) {
        file.read(content.data(), static_cast<std::streamsize>(content.size()));
    }
    if (!file.is_open() || file.bad()) {
        return unexpected{
            fmt::format("cannot be read: {}", std::generic_category().message(errno))};
    }
    content.resize(static_cast<std::size_t>(file.gcount()));
    return content;
}

void inspect_data_directories(draft& into, report& out) {
    const std::string& data = into.values.data_directory;
    if (data.empty()) {
        return; // reported as a missing key
    }
    const std::string& log = into.values.log_directory.empty() ? data : into.values.log_directory;
    if (!into.values.data_directory_autocreate) {
        check_existence(data, "dataDir", into, out);
        if (log != data) {
            check_existence(log, "dataLogDir", into, out);
        }
    }
    std::error_code ignored;
    const std::string my_id = data + "/myid";
    if (std::filesystem::exists(std::filesystem::symlink_status(my_id, ignored))) {
        read_my_id(my_id, into, out);
    } else if (into.values.members.servers.size() > 1) {
        out.error(
            {my_id, 0},
            "the file is missing; create it with the number of this server, the N of its server.N "
            "line"
        );
    }
    into.values.initialize_file_present = std::filesystem::exists(log + "/initialize", ignored);
}

} // namespace conclave::configuration
