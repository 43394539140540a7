#include "server/tools/commands/admin_client.hpp"

#include <fmt/format.h>

namespace conclave {

namespace {

constexpr unsigned status_unauthorized = 401;
constexpr unsigned status_forbidden = 403;
constexpr unsigned status_unavailable = 503;

std::string refusal(const admin_address& by, const download_outcome& answer) {
    if (answer.status == status_unauthorized && by.authorization.empty()) {
        return fmt::format(
            "the server {} requires the token of operators: name a file that contains it with "
            "--token-file. On the server's machine, it is in the file that admin.tokenFile names, "
            "or in admin-token in dataDir",
            to_string(by)
        );
    }
    if (answer.status == status_forbidden) {
        return fmt::format("the server {} rejects the request: {}", to_string(by), answer.problem);
    }
    // The server's own text cannot tell a wrong token from a missing one.
    if (by.authorization.starts_with("Bearer ")) {
        return fmt::format(
            "the server {} rejects the token. The right one is on that server's machine, in the "
            "file that admin.tokenFile names, or in admin-token in dataDir",
            to_string(by)
        );
    }
    return fmt::format(
        "the server {} rejects the name and password; check --credentials-file", to_string(by)
    );
}

std::string advice_for(const download_failure& failed, const std::string& if_unreached) {
    if (failed.is_untrusted) {
        return ". Name the CA that has issued it with --ca, and use a host that it names";
    }
    if (failed.is_aborted) {
        return ". The server may have stopped, or writes may have needed the disk space that a "
               "slow "
               "transfer holds. The log of the server may say why";
    }
    return failed.is_unreached ? ". " + if_unreached : "";
}

} // namespace

result<download_outcome, download_failure> admin_client::reach(
    const std::string& target, function_ref<bool(bytes_view)> sink, bytes_view body
) {
    for (std::size_t count = 1;; ++count) {
        auto answer = conclave::download(servers_.front(), target, sink, body);
        const bool is_unavailable =
            answer ? answer->status == status_unavailable : answer.error().is_unreached;
        if (!is_unavailable || count == servers_.size()) {
            return answer;
        }
        turn_to_next();
    }
}

result<download_outcome, std::string> admin_client::download(
    const std::string& target, function_ref<bool(bytes_view)> sink, bytes_view body
) {
    // The refusal of a body closes the connection, which the search for the token needs open.
    const bool asks_first = !body.empty() && servers_.front().authorization.empty();
    auto answer = reach(target, sink, asks_first ? bytes_view{} : body);
    admin_address& server = servers_.front();
    was_refused_ = true;
    if (answer && answer->token) {
        const auto& token = *answer->token;
        if (!token) {
            return unexpected{token.error()};
        }
        server.authorization = token->authorization;
        server.origin.at = token->server;
        answer = conclave::download(server, target, sink, body);
    } else if (asks_first && answer) {
        answer = conclave::download(server, target, sink, body);
    }
    was_refused_ =
        answer && (answer->status == status_unauthorized || answer->status == status_forbidden);
    expects_confirmation_ = answer && answer->expects_confirmation;
    lacks_leader_ = answer && answer->lacks_leader;
    was_aborted_ = !answer && answer.error().is_aborted;
    if (!answer) {
        return unexpected{answer.error().text + advice_for(answer.error(), advice_)};
    }
    if (was_refused_) {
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
