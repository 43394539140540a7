/// Starts a scrub on one server, and waits for its result.
#include "client/shell/commands/scrub.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/shell.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <limits>

namespace conclave::shell::commands {

namespace {

/// Returns false after Ctrl-C.
bool pause_between_polls(shell& in) {
    constexpr std::chrono::milliseconds pause{200};
    return in.loop().run_for(pause, [] { return false; }) != wait_end::interrupted;
}

/// A member that finds damage closes its ports for a while, so this asks again.
outcome<json> await_status(shell& in, const http_address& at, const std::string& token_file) {
    const auto end = std::chrono::steady_clock::now() + in.chosen().operation_limit;
    while (pause_between_polls(in)) {
        auto status = ask_admin(in, at, "/v1/status", token_file);
        if (status || status.error().code == exit_code::interrupted) {
            return status;
        }
        if (std::chrono::steady_clock::now() >= end) {
            return failed_as(
                exit_code::not_connected,
                fmt::format(
                    "{} has stopped answering during the scrub, and may have found damage: see its "
                    "log",
                    to_string(at)
                )
            );
        }
    }
    return failed_as(exit_code::interrupted, "interrupted; the server continues the scrub");
}

} // namespace

std::optional<outcome<std::string>> scrub_result(
    std::string_view server, const json& before, const json& now, std::uint64_t pass_count
) {
    const auto fail = [&](std::string_view what) {
        return outcome<std::string>{failed_because(fmt::format("{} {}", server, what))};
    };
    if (member_of(now, "started_at_ms") != member_of(before, "started_at_ms")) {
        return fail("has restarted during the scrub, as a member does when it finds damage in its "
                    "checkpoint: see its log, and check its disk");
    }
    if (member_of(now, "damage_count") != member_of(before, "damage_count")) {
        return fail(fmt::format(
            "has found damage: {}. See its log, and check its disk",
            text::without_controls(text_of(now, "last_damage"))
        ));
    }
    if (member_of(now, "pass_count") < pass_count) {
        return std::nullopt;
    }
    const json& pass = member_of(now, "last_pass");
    if (member_of(pass, "is_complete") != true) {
        return fail(
            member_of(before, "has_checksums") == true
                ? "could not read all of its checkpoint: see its log, and run the scrub again"
                : "could not check its checkpoint, which has no checksums yet: run the scrub again "
                  "when /v1/status shows has_checksums"
        );
    }
    return outcome<std::string>{fmt::format(
        "{} has found no damage in its checkpoint ({} bytes) and its log, in {} ms",
        server,
        member_of(pass, "checkpoint_bytes").dump(),
        member_of(pass, "took_ms").dump()
    )};
}

outcome<> scrub(shell& in, const arguments& given) {
    const auto written = given.value("a");
    const auto at = written ? parse_admin_endpoint(*written) : find_admin_endpoint(in);
    if (!at) {
        return unexpected{at.error()};
    }
    const std::string server = to_string(*at);
    const std::string token_file = given.value("k").value_or(in.chosen().token_file);
    const auto first = ask_admin(in, *at, "/v1/status", token_file);
    if (!first) {
        return unexpected{first.error()};
    }
    const json& before = member_of(*first, "scrub");
    if (!before.is_object()) {
        return failed_because(fmt::format(
            "{} runs a release without the scrub: upgrade it, or stop it and run conclave doctor",
            server
        ));
    }
    const auto begun = ask_admin(in, *at, "/v1/scrub", token_file, "POST");
    if (!begun && begun.error().code != exit_code::not_connected) {
        return unexpected{begun.error()};
    }
    // A restart after an early finding can cut the answer off.
    const bool has_count = begun && member_of(*begun, "pass_count").is_number_unsigned();
    const std::uint64_t pass_count = has_count
                                         ? member_of(*begun, "pass_count").get<std::uint64_t>()
                                         : std::numeric_limits<std::int64_t>::max();
    while (true) {
        const auto status = await_status(in, *at, token_file);
        if (!status) {
            return unexpected{status.error()};
        }
        const json& now = member_of(*status, "scrub");
        const auto ended = scrub_result(server, before, now, pass_count);
        if (!ended && has_count) {
            continue;
        }
        if (!ended) {
            return failed_as(
                exit_code::not_connected,
                fmt::format("{} has not confirmed the start of the scrub: run it again", server)
            );
        }
        if (!*ended) {
            return unexpected{ended->error()};
        }
        if (in.output().chosen_look() == look::json) {
            in.print(answer::document{now.dump(-1, ' ', false, json::error_handler_t::replace)});
        } else {
            in.print(answer::named_text{"answer", **ended, {}});
        }
        return {};
    }
}

} // namespace conclave::shell::commands
