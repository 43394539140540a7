#include "server/tools/commands/admin_client.hpp"

#include <conclave/operator_token.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <pwd.h>
#include <sys/stat.h>

namespace conclave {

namespace {

constexpr unsigned status_unauthorized = 401;
constexpr unsigned status_forbidden = 403;
constexpr unsigned status_unavailable = 503;

/// The name of the user that owns the file, or the directory in which it is hidden.
std::string owner_of(std::filesystem::path file) {
    struct stat found {};

    while (::stat(file.c_str(), &found) != 0) {
        if (!file.has_relative_path()) {
            return "root";
        }
        file = file.parent_path();
    }
    const passwd* const user = ::getpwuid(found.st_uid);
    return user == nullptr ? std::to_string(found.st_uid) : user->pw_name;
}

std::string refusal(const admin_address& by, const download_outcome& answer) {
    if (answer.status == status_unauthorized && by.authorization.empty()) {
        return fmt::format(
            "the server {} requires the token of operators: name a file that contains it with "
            "--token-file. On the server's machine, it is in the file that admin.tokenFile names, "
            "or in admin-token in dataDir",
            to_string(by)
        );
    }
    return fmt::format(
        "the server {} rejects the {}: {}",
        to_string(by),
        answer.status == status_unauthorized ? "token or password" : "request",
        answer.problem
    );
}

} // namespace

result<std::string, std::string> created_token(
    const std::string& file, const admin_address& from, std::optional<uid_t> answered_by
) {
    const std::string needed = fmt::format(
        "the server {} requires the token of operators, which is in {}", to_string(from), file
    );
    std::ifstream in{file};
    if (!in) {
        const int failure = errno;
        return unexpected{
            failure == EACCES
                ? fmt::format(
                      "{}: permission denied. Run this command as the user {}, or name a copy of "
                      "the token with --token-file",
                      needed,
                      owner_of(file)
                  )
                : fmt::format(
                      "{}: {}. If the server runs in a container, copy the token from there and "
                      "name the copy with --token-file",
                      needed,
                      std::strerror(failure)
                  )};
    }

    struct stat found {};

    std::string line;
    std::getline(in, line);
    const bool is_trusted = ::stat(file.c_str(), &found) == 0 && answered_by &&
                            (*answered_by == 0 || *answered_by == found.st_uid);
    if (!is_created_token(line) || !is_trusted) {
        return unexpected{fmt::format("{}: add --token-file {}", needed, file)};
    }
    return "Bearer " + line;
}

result<download_outcome, download_failure>
admin_client::reach(const std::string& target, function_ref<bool(bytes_view)> sink) {
    while (true) {
        auto answer = conclave::download(servers_.front(), target, sink);
        const bool is_unavailable =
            answer ? answer->status == status_unavailable : answer.error().is_unreached;
        if (!is_unavailable || servers_.size() == 1) {
            return answer;
        }
        servers_.erase(servers_.begin());
    }
}

result<download_outcome, std::string>
admin_client::download(const std::string& target, function_ref<bool(bytes_view)> sink) {
    auto answer = reach(target, sink);
    admin_address& server = servers_.front();
    if (answer && answer->status == status_unauthorized && !answer->token_file.empty() &&
        server.authorization.empty()) {
        const auto token = created_token(answer->token_file, server, answer->answered_by);
        if (!token) {
            return unexpected{token.error()};
        }
        server.authorization = *token;
        answer = reach(target, sink);
    }
    expects_confirmation_ = answer && answer->expects_confirmation;
    was_aborted_ = !answer && answer.error().is_aborted;
    if (!answer) {
        return unexpected{
            answer.error().text + (answer.error().is_unreached ? ". " + advice_ : "") +
            (was_aborted_ ? ". The log of the server may say why" : "")};
    }
    if (answer->status == status_unauthorized || answer->status == status_forbidden) {
        return unexpected{refusal(server, *answer)};
    }
    return *answer;
}

void admin_client::confirm_backup() const {
    if (!expects_confirmation_) {
        return;
    }
    if (const auto done = conclave::confirm_backup(servers_.front()); !done) {
        fmt::print(
            stderr,
            "the backup is complete, but the metrics of the server will not show it: {}\n",
            done.error()
        );
    }
}

} // namespace conclave
