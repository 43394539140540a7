/// Running a program while something is owned.
#include "client/recipes/src/contest.hpp"
#include "client/recipes/src/supervision.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/ignored_signals.hpp"
#include "client/shell/job/job.hpp"
#include "client/shell/job/process_tree.hpp"
#include "client/shell/keys/contender.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/signal_reader.hpp"

#include <conclave/lock_names.hpp>
#include <conclave/recipes/lock.hpp>
#include <conclave/text.hpp>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/signal_set.hpp>
#include <fmt/format.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <limits>
#include <unistd.h>

namespace conclave::shell::commands {

namespace asio = boost::asio;

namespace {

using recipes::detail::contest_rules;
using recipes::detail::supervision;
using wait_limit_ms = std::optional<std::chrono::milliseconds>;

/// What an acquisition has come to; shared with its handler, which may come after Ctrl-C.
struct acquisition {
    asio::cancellation_signal cancel;
    std::error_code failed;
    std::shared_ptr<supervision> gained;
    int stopped_by = 0; ///< SIGTERM or SIGHUP, which came meanwhile

    [[nodiscard]] bool is_over() const {
        return failed || stopped_by != 0 || (gained && (gained->is_safe() || gained->loss()));
    }
};

/// The program ends as shells say it of one that a signal has ended.
unexpected<failure> ended_by(int signal) {
    constexpr int signal_base = 128;
    return failed_as(static_cast<exit_code>(signal_base + signal), {});
}

/// Names the recipe of a contender for a message, unless it is the recipe of this command.
std::string recipe_remark(std::string_view node, const contest_rules& own) {
    const auto other = lock_names::parse(node);
    const auto same = lock_names::parse(fmt::format("{}0000000000", own.marker));
    return !other || !same || other->kind == same->kind
               ? ""
               : fmt::format(" with {}", lock_names::describe(other->kind));
}

/// Describes the owner for a message. The text is empty if no server tells it in time.
std::string owner_of(shell& in, const std::shared_ptr<const recipes::detail::contest>& wanted) {
    const auto name = std::make_shared<std::optional<std::string>>();
    if (in.server().state() == client::session_state::connected) {
        recipes::detail::list_contenders(
            wanted,
            [name, own = wanted->rules](boost::system::error_code, const auto& queue) {
                *name = queue.empty() ? ""
                                      : keys::owner_remark(queue.front().identifier) +
                                            recipe_remark(queue.front().node, own);
            }
        );
        static_cast<void>(in.loop().run_for(std::chrono::seconds{1}, [&] {
            return name->has_value();
        }));
    }
    return name->value_or("");
}

/// Waits until this session holds the lock, and a job would have its whole grace period.
outcome<std::shared_ptr<supervision>> acquire(
    shell& in,
    const std::string& path,
    const contest_rules& rules,
    const recipes::contest_options& options,
    wait_limit_ms limit
) {
    const client::session& zk = in.server().session();
    const auto wanted = recipes::detail::make_contest(zk, path, rules, options);
    const auto asked = std::make_shared<acquisition>();
    recipes::detail::acquire(
        wanted,
        {true, limit},
        asio::bind_cancellation_slot(
            asked->cancel.slot(),
            [asked, zk](boost::system::error_code failed, recipes::ownership gained) {
                asked->failed = failed;
                asked->gained = failed ? nullptr : supervision::start(zk, std::move(gained));
            }
        )
    );
    // Whoever waits takes its node out of the queue before it goes.
    asio::signal_set endings{in.loop().context()};
    for (const int number : {SIGTERM, SIGHUP}) {
        if (!was_ignored_at_start(number)) {
            endings.add(number);
        }
    }
    endings.async_wait([weak =
                            std::weak_ptr{asked}](boost::system::error_code cancelled, int signal) {
        if (const auto waiting = weak.lock(); waiting && !cancelled) {
            waiting->stopped_by = signal;
        }
    });
    const wait_end end = in.loop().run_until([&] { return asked->is_over(); });
    if (end == wait_end::interrupted || asked->stopped_by != 0) {
        asked->cancel.emit(asio::cancellation_type::all);
    }
    if (asked->stopped_by != 0) {
        in.quit();
        return ended_by(asked->stopped_by);
    }
    if (end == wait_end::interrupted) {
        return failed_with(std::make_error_code(std::errc::interrupted), path);
    }
    const std::error_code failed =
        asked->gained ? std::error_code{asked->gained->loss()} : asked->failed;
    if (failed == recipes::error::not_acquired) {
        const std::string text =
            fmt::format("{}: somebody else holds it{}", path, owner_of(in, wanted));
        return unexpected{failure{exit_code::conflict, text, failed, path}};
    }
    if (failed == recipes::error::other_recipe) {
        const std::string text = fmt::format(
            "{}: a program holds it with {}, which does not wait for this command; use another "
            "path",
            path,
            asked->gained ? "another recipe"
                          : "a semaphore (Curator's InterProcessSemaphoreV2 or "
                            "InterProcessSemaphoreMutex, or kazoo's Semaphore)"
        );
        return unexpected{failure{exit_code::conflict, text, failed, path}};
    }
    if (failed) {
        return failed_with(failed, path);
    }
    return std::move(asked->gained);
}

/// A contender that loses its place before the job has begun goes to the end of the queue.
outcome<std::shared_ptr<supervision>> acquire_across_sessions(
    shell& in,
    const std::string& path,
    const contest_rules& rules,
    const recipes::contest_options& options,
    wait_limit_ms limit
) {
    using std::chrono::steady_clock;
    const steady_clock::time_point began = steady_clock::now();
    for (wait_limit_ms rest = limit;;) {
        auto held = acquire(in, path, rules, options, rest);
        const std::error_code failed = held ? std::error_code{} : held.error().error;
        if (limit) {
            rest =
                *limit - std::chrono::ceil<std::chrono::milliseconds>(steady_clock::now() - began);
        }
        const bool has_lost_place =
            failed == errc::session_expired || failed == recipes::error::not_owner;
        if (!has_lost_place || (rest && rest->count() <= 0)) {
            return held;
        }
        if (const auto renewed = failed == errc::session_expired ? in.renew_session() : outcome<>{};
            !renewed) {
            return unexpected{renewed.error()};
        }
    }
}

/// Gives it back, for two seconds at most: the session ends soon anyway.
void release(shell& in, recipes::ownership& held) {
    const auto is_released = std::make_shared<bool>(false);
    held.async_release([is_released](boost::system::error_code) { *is_released = true; });
    in.loop().forget_interrupt();
    static_cast<void>(in.loop().run_for(std::chrono::seconds{2}, [&] { return *is_released; }));
}

/// Runs the words after the path. The program finds the fencing token in its environment.
outcome<> run_as_owner(
    shell& in,
    const arguments& given,
    std::int64_t fencing_token,
    const std::function<job_deadlines()>& deadlines
) {
    const std::size_t first = given.word(1) == "--" ? 2 : 1;
    const std::vector<std::string> words{
        given.words().begin() + static_cast<std::ptrdiff_t>(first), given.words().end()};
    setenv("CONCLAVE_FENCING_TOKEN", text::hex(fencing_token).c_str(), 1);
    setenv("CONCLAVE_FENCING_TOKEN_DECIMAL", std::to_string(fencing_token).c_str(), 1);
    const auto ended = run_job(in, words, deadlines);
    if (!ended) {
        return unexpected{ended.error()};
    }
    if (ended->was_stopped) {
        return failed_because(fmt::format(
            "{} was lost while {} was running; the program was sent SIGTERM{}",
            given.word(0),
            words.front(),
            ended->was_killed ? ", and SIGKILL because it did not end in time" : ""
        ));
    }
    return ended->code == 0 ? outcome<>{} : failed_as(static_cast<exit_code>(ended->code), {});
}

outcome<> check_program(const arguments& given) {
    if (given.count() <= (given.count() > 1 && given.word(1) == "--" ? 2U : 1U)) {
        return misused("specify a program after the path: -- program [argument...]");
    }
    if (const std::string_view obstacle = obstacle_to_supervision(); !obstacle.empty()) {
        return failed_because(fmt::format(
            "{}: the program was not run, because its processes could outlive the lock: {}",
            given.word(0),
            obstacle
        ));
    }
    return {};
}

std::string identifier_of(const arguments& given) {
    if (const auto chosen = given.value("id")) {
        return *chosen;
    }
    std::array<char, 256> host{};
    const bool is_known = gethostname(host.data(), host.size() - 1) == 0;
    return fmt::format("{}:{}", is_known ? host.data() : "unknown", getpid());
}

contest_rules rules_of(const arguments& given) {
    const auto names = given.has("kazoo") ? recipes::layout::kazoo : recipes::layout::curator;
    return given.has("latch") ? recipes::detail::latch_rules() : recipes::detail::lock_rules(names);
}

/// Signals end the wait but not the shell, so that it can leave the queue.
outcome<>
acquire_key(shell& in, keys::contender& place, const arguments& given, wait_limit_ms limit) {
    int stopped_by = 0;
    const signal_reader signals{in.loop(), [&](signal_reader::received signal) {
                                    stopped_by = signal.number;
                                }};
    auto acquired = place.acquire(identifier_of(given), limit, [&] { return stopped_by != 0; });
    if (stopped_by == 0) {
        return acquired;
    }
    if (stopped_by != SIGINT || !in.chosen().is_interactive) {
        in.quit();
    }
    return ended_by(stopped_by);
}

outcome<> run_while_key_owned(shell& in, const arguments& given, wait_limit_ms limit) {
    if (given.has("kazoo")) {
        return misused("-kazoo is for nodes and -kv for keys: use one of them");
    }
    if (given.word(0).empty()) {
        return misused("the name must not be empty");
    }
    auto server = keys::gateway::find(in);
    if (!server) {
        return unexpected{server.error()};
    }
    keys::contender place{in, *std::move(server), given.word(0)};
    const outcome<> acquired = acquire_key(in, place, given, limit);
    auto ran =
        acquired ? run_as_owner(in, given, place.fencing_token(), [&] { return place.deadlines(); })
                 : acquired;
    place.release();
    return ran;
}

/// A lock and an election use the same nodes or keys.
outcome<> run_while_owned(shell& in, const arguments& given, wait_limit_ms limit) {
    if (given.has("latch") && (given.has("kazoo") || given.has("kv"))) {
        return misused("-latch, -kazoo and -kv choose different elections: use one of them");
    }
    if (was_ignored_at_start(SIGINT)) {
        std::signal(SIGINT, SIG_IGN); // The event loop listens to it for all other commands.
    }
    if (given.has("kv")) {
        return run_while_key_owned(in, given, limit);
    }
    const contest_rules rules = rules_of(given);
    const recipes::contest_options options{rules.names, identifier_of(given), {}};
    const auto held = acquire_across_sessions(in, given.word(0), rules, options, limit);
    if (!held) {
        return unexpected{held.error()};
    }
    supervision& owner = **held;
    auto ran = run_as_owner(in, given, owner.held().fencing_token().value, [&] {
        return job_deadlines{owner.stop_at(), owner.deadline()};
    });
    if (!ran && owner.loss() == recipes::error::other_recipe) {
        in.output().remark(fmt::format(
            "a program has joined {}{}, which does not wait for this command; use another path, or "
            "the option for that recipe (-kazoo, elect -latch, or none for a mutex)",
            given.word(0),
            recipe_remark(owner.rival(), rules)
        ));
    }
    release(in, owner.held());
    return ran;
}

} // namespace

outcome<> lock(shell& in, const arguments& given) {
    if (auto checked = check_program(given); !checked) {
        return checked;
    }
    const auto limit_ms = given.number(
        "t",
        0,
        std::numeric_limits<std::int32_t>::max(),
        "-t must be a time in ms; 0 means not to wait"
    );
    if (!limit_ms) {
        return unexpected{limit_ms.error()};
    }
    return run_while_owned(in, given, wait_limit_ms{*limit_ms});
}

outcome<> elect(shell& in, const arguments& given) {
    const outcome<> checked = check_program(given);
    return checked ? run_while_owned(in, given, std::nullopt) : checked;
}

} // namespace conclave::shell::commands
