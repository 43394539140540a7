#include "common/network/local_token.hpp"

#include "common/network/socket_table.hpp"

#include <conclave/operator_token.hpp>
#include <conclave/shell_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave {

namespace {

constexpr std::string_view token_file_field = "Conclave-Token-File";

using file_status = struct stat;

/// The name of the user that owns the file, or the directory in which it is hidden.
std::string owner_of(std::filesystem::path file) {
    file_status found{};
    while (::stat(file.c_str(), &found) != 0) {
        if (!file.has_relative_path()) {
            return "root";
        }
        file = file.parent_path();
    }
    const passwd* const user = ::getpwuid(found.st_uid);
    return user == nullptr ? std::to_string(found.st_uid) : user->pw_name;
}

/// Nothing if the other end is on another machine, or in another network namespace.
std::optional<tcp_socket> other_end_of(int connection) {
    file_status own{};
    const std::vector<tcp_socket> all = sockets_in_network_of(::getpid());
    const auto near = ::fstat(connection, &own) == 0
                          ? std::ranges::find(all, own.st_ino, &tcp_socket::inode)
                          : all.end();
    const auto far = std::ranges::find_if(all, [&](const tcp_socket& each) {
        return near != all.end() && each.local == near->remote && each.remote == near->local;
    });
    return far == all.end() ? std::nullopt : std::optional{*far};
}

} // namespace

bool names_token_file(const response_reader& refusal) {
    constexpr unsigned unauthorized = 401;
    return refusal.status() == unauthorized && !refusal.field(token_file_field).empty();
}

result<local_token, std::string>
read_local_token(const response_reader& refusal, const http_origin& from, int connection) {
    const auto decoded = percent_decoded(refusal.field(token_file_field), false);
    const std::string name = decoded ? *decoded : std::string{};
    const auto fail = [&](const std::string& advice) {
        return unexpected{text::without_controls(fmt::format(
            "the server {} requires the token of operators, which is in {}: {}",
            to_string(from.at),
            name,
            advice
        ))};
    };
    const std::optional<tcp_socket> server = other_end_of(connection);
    const auto fail_as_remote = [&](std::string_view reason) {
        return fail(fmt::format(
            "{}. If the server runs in a container or on another machine, copy the token from "
            "there and name the copy with --token-file",
            reason
        ));
    };
    if (!server) {
        return fail_as_remote("its connection does not end on this machine");
    }
    // One descriptor for the owner and the content, so that the file cannot be exchanged between.
    const int file = ::open(name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (file < 0 && errno == EACCES) {
        return fail(fmt::format(
            "permission denied. Run this command as the user {}, or name a copy of the token with "
            "--token-file",
            owner_of(name)
        ));
    }
    if (file < 0) {
        return fail_as_remote(std::strerror(errno));
    }
    constexpr std::size_t size_max = 256;
    std::string content(size_max, '\n');
    file_status found{};
    const bool is_read = ::fstat(file, &found) == 0 && S_ISREG(found.st_mode) &&
                         server->owner == found.st_uid &&
                         ::read(file, content.data(), content.size()) > 0;
    ::close(file);
    const std::string line = content.substr(0, content.find('\n'));
    if (!is_read || !is_created_token(line)) {
        return fail("add --token-file " + shell_word(name));
    }
    // A name may lead elsewhere next time. With TLS, the certificate shows that.
    return local_token{"Bearer " + line, from.is_encrypted ? from.at : server->local};
}

} // namespace conclave
