#include "client/shell/voter_wait.hpp"

#include "client/shell/word_probe.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <limits>
#include <set>

namespace conclave::shell {

namespace {

using voter_ids = std::set<std::uint32_t>;

/// Returns an empty set unless all of `list` is like "1,4,5".
voter_ids parse_voter_ids(std::string_view list) {
    voter_ids ids;
    for (const std::string_view each : text::split(list, ',')) {
        const auto id = text::to_number<std::uint32_t>(text::trim(each));
        if (!id || !ids.insert(*id).second) {
            return {};
        }
    }
    return ids;
}

/// One server must confirm the voters, and none may contradict it. A removed server may be down or
/// have an old file, so it contradicts only if it serves with other voters.
bool are_voters_confirmed(const voter_ids& wanted, const std::vector<whole_answer>& answers) {
    bool is_confirmed = false;
    for (const whole_answer& each : answers) {
        const std::string report = each.failed ? "" : line_value(each.text, "Voters");
        const std::size_t obstacle = report.find(':');
        const voter_ids voters = parse_voter_ids(report.substr(0, obstacle));
        const auto self = text::to_number<std::uint32_t>(line_value(each.text, "Server"));
        const bool is_waiting = obstacle != std::string::npos;
        if ((!voters.empty() && voters != wanted) ||
            (is_waiting && self && wanted.contains(*self))) {
            return false;
        }
        is_confirmed |= voters == wanted && !is_waiting;
    }
    return is_confirmed;
}

std::string describe_voters(const whole_answer& said) {
    if (said.failed) {
        return said.failed.message();
    }
    const std::string report = text::without_controls(line_value(said.text, "Voters"));
    return report.empty()
               ? "reports no voters; name a member of an ensemble that runs Conclave 0.5.0 or later"
               : "voters " + report;
}

unexpected<failure> unconfirmed_voters(
    const voter_ids& wanted,
    const std::vector<client::server_address>& servers,
    const std::vector<whole_answer>& answers
) {
    std::string message = fmt::format(
        "timed out waiting for the voters {}; keep the old servers running", fmt::join(wanted, ",")
    );
    bool has_answer = false;
    for (std::size_t at = 0; at < servers.size(); ++at) {
        message +=
            fmt::format("\n{}: {}", host_and_port(servers[at]), describe_voters(answers[at]));
        has_answer |= !answers[at].failed;
    }
    return failed_as(has_answer ? exit_code::failed : exit_code::not_connected, std::move(message));
}

} // namespace

outcome<> await_voters(shell& in, const arguments& given) {
    constexpr std::int64_t default_timeout_ms = 300'000;
    constexpr std::chrono::milliseconds poll_timeout{3000};
    constexpr std::chrono::milliseconds poll_interval{200};

    const voter_ids wanted = parse_voter_ids(given.joined("voters"));
    if (wanted.empty()) {
        return misused("-voters must name the id of each voter once, such as -voters 1,4,5");
    }
    const auto timeout_ms = given.number(
        "t",
        0,
        std::numeric_limits<std::int32_t>::max(),
        "-t must be a time in ms; 0 means not to wait"
    );
    if (!timeout_ms) {
        return unexpected{timeout_ms.error()};
    }
    const auto named = client::parse_connect_string(in.chosen().servers());
    if (!named) {
        return misused("the servers must have the form host:port,host:port");
    }
    const auto deadline =
        clock::now() + std::chrono::milliseconds{timeout_ms->value_or(default_timeout_ms)};
    while (true) {
        const auto answers = ask_client_ports(in, named->servers, "admn", poll_timeout);
        if (in.loop().is_interrupted()) {
            return failed_as(exit_code::interrupted, "interrupted");
        }
        if (are_voters_confirmed(wanted, answers)) {
            in.print(answer::done{fmt::format("voters {}", fmt::join(wanted, ","))});
            return {};
        }
        if (clock::now() >= deadline) {
            return unconfirmed_voters(wanted, named->servers, answers);
        }
        in.loop().run_for(poll_interval, [] { return false; });
    }
}

} // namespace conclave::shell
