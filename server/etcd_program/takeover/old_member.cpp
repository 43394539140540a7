#include "server/etcd_program/takeover/old_member.hpp"

#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/daemon/etcd_guard.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/takeover/locking_process.hpp"
#include "server/etcd_program/takeover/running_flags.hpp"
#include "server/etcd_program/takeover/switch_marks.hpp"
#include "server/etcd_program/unauthenticated_calls.hpp"
#include "server/tools/from_etcd/log_replay.hpp"
#include "server/tools/preflight/process.hpp"

#include <conclave/log_line.hpp>
#include <conclave/shell_word.hpp>
#include <conclave/text.hpp>

#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <sys/file.h>
#include <thread>

namespace conclave::as_etcd {

namespace {

constexpr std::string_view incomplete_log = "etcd's log ends in an incomplete or damaged record";

std::string without_effect(pid_t process) {
    return fmt::format(
        "SIGSTOP has no effect on etcd (process {}); let the security policy allow signals from "
        "the copy to etcd",
        process
    );
}

/// Returns a command that runs in `folder`, and first moves `entries` into a new hidden folder.
/// Only the content of a folder moves, because the folder itself may be a mount point.
std::string command_in(
    const std::filesystem::path& folder,
    std::string_view entries,
    std::string_view aside,
    std::string_view then
) {
    return fmt::format(
        "(cd {0} && mkdir {1} && mv {2} {1}{3})",
        shell_word(absolute(folder).string()),
        aside,
        entries,
        then
    );
}

std::string doubt_from(migration::log_tail* proof) {
    try {
        return proof == nullptr   ? std::string{}
               : proof->advance() ? change_despite_fence(proof->log(), proof->applied_index())
                                  : std::string{incomplete_log};
    } catch (const migration::refusal& problem) {
        return problem.what();
    }
}

} // namespace

std::string change_despite_fence(const migration::etcd_log& log, std::uint64_t after) {
    for (const auto& [index, entry] : log.member_entries()) {
        if (index > after && entry.changes_members) {
            return "the members were changed during the switch";
        }
    }
    bool is_fenced = false;
    for (const bytes& entry : log.requests()) {
        const std::optional<migration::logged_write> write = migration::write_in(entry);
        if (write && kv::changes_access(write->what)) {
            return "users or roles were changed during the switch; check that this was intended";
        }
        const auto alarm = write && write->what == kv::method::set_alarm
                               ? kv::decode<kv::alarm_request>(write->request)
                               : std::nullopt;
        if (alarm && alarm->action != kv::alarm_action::get) {
            if (!is_switch_alarm(alarm->member_id)) { // in etcd 3.5 it replaces the fence
                return "another alarm was raised or disarmed during the switch";
            }
            if (is_fenced && alarm->action == kv::alarm_action::deactivate) {
                return "the alarm was disarmed during the switch";
            }
            is_fenced |= alarm->action == kv::alarm_action::activate;
        }
    }
    return is_fenced ? "" : std::string{log_without_fence};
}

old_member::old_member(const configuration::settings& configured)
    : folder_(configured.data_directory + "/member")
    , log_directory_(
          configured.log_directory == configured.data_directory ? (folder_ / "wal").string()
                                                                : configured.log_directory
      )
    , ports_(configured.named.peer_listeners) {
    const configuration::etcd_options& of = configured.etcd;
    for (const auto* const list :
         {&of.listeners,
          &of.secure_listeners,
          &of.metrics_listeners,
          &of.secure_metrics_listeners}) {
        ports_.insert(ports_.end(), list->begin(), list->end());
    }
    std::erase_if(ports_, [](const endpoint& each) { return each.port == 0; }); // also Unix sockets
    if (ports_.empty()) {
        refuse_start("a takeover needs a listener with a fixed TCP port; move this member with an "
                     "outage (docs/from-etcd.md)");
    }
    client_ports_ = of.listeners;
    client_ports_.insert(
        client_ports_.end(), of.secure_listeners.begin(), of.secure_listeners.end()
    );
    std::erase(client_ports_, ports_.front());
}

std::vector<failed_check> old_member::check(const given_flags& flags) const {
    const std::optional<pid_t> process = find_locking_process(etcd_guard::database_in(folder_));
    if (!process || ::kill(*process, 0) != 0) {
        return {
            {failure::no_process,
             fmt::format(
                 "no etcd that this user may stop runs on {}; run the copy as etcd's user, and "
                 "where it sees etcd's process",
                 folder_.string()
             )}};
    }
    std::vector<failed_check> failed;
    for (const endpoint& each : ports_) {
        if (const auto held = fence::hold_port(each);
            held || held.error() != std::errc::address_in_use) {
            failed.push_back(
                {failure::not_listening,
                 fmt::format(
                     "etcd does not listen on {}; give the copy the flags and the network of etcd",
                     to_string(each)
                 )}
            );
        }
    }
    if (std::optional<failed_check> differs = objection_to_flags(flags, *process)) {
        failed.push_back(*std::move(differs));
    }
    return failed;
}

std::optional<failed_check> old_member::try_to_stop(bool sends_signal) const {
    const std::optional<pid_t> process = find_locking_process(etcd_guard::database_in(folder_));
    if (process && preflight::would_end_with(*process)) {
        return failed_check{
            failure::ends_with_etcd,
            fmt::format(
                "etcd (process {}) is the main program of the container or service in which this "
                "copy runs, so the copy would not outlive it; run the copy outside of it "
                "(docs/from-etcd.md#members-in-containers)",
                *process
            )};
    }
    if (process && sends_signal && !frozen_process{*process}.await_effect()) {
        return failed_check{failure::no_process, without_effect(*process)};
    }
    return std::nullopt;
}

/// Returns nothing while etcd, or its successor from a supervisor, has one of them.
std::vector<fence::descriptor> old_member::try_to_occupy() const {
    auto port = fence::hold_port(ports_.front()); // etcd listens there before it opens its files
    if (!port) {
        return {};
    }
    std::vector<fence::descriptor> held;
    held.push_back(*std::move(port));
    const fence::descriptor& database =
        held.emplace_back(::open(etcd_guard::database_in(folder_).c_str(), O_RDONLY | O_CLOEXEC));
    if (database.is_open() && ::flock(database.get(), LOCK_SH | LOCK_NB) != 0) {
        held.clear();
    }
    return held;
}

/// An orderly stop of etcd waits seconds for its watchers, and takes requests meanwhile.
result<old_member::remains, std::string> old_member::stop(migration::log_tail* proof) const {
    using namespace std::chrono_literals;
    const auto began = std::chrono::steady_clock::now();
    const auto pause = [&] {
        std::this_thread::sleep_for(2ms);
        if (std::chrono::steady_clock::now() - began > 30s) {
            refuse_start(
                "cannot stop the etcd on {}, or take its port {}. To continue the switch, stop "
                "that program and start the copy again. To let etcd serve instead, start it if it "
                "has ended, and run \"etcdctl alarm disarm\"",
                folder_.string(),
                to_string(ports_.front())
            );
        }
    };
    client_sockets clients;
    for (std::optional<pid_t> killed;; pause()) {
        if (std::vector<fence::descriptor> held = try_to_occupy(); !held.empty()) {
            std::string doubt = doubt_from(proof);
            if (doubt == incomplete_log) { // no reason to lift a fence on which others have acted
                refuse_start(
                    "{} in {}; start etcd, which repairs it, and then the copy",
                    doubt,
                    log_directory_.string()
                );
            }
            if (!doubt.empty()) {
                return unexpected{std::move(doubt)};
            }
            return remains{std::move(held), std::move(clients)};
        }
        const auto process = find_locking_process(etcd_guard::database_in(folder_));
        if (!process || process == killed) {
            continue;
        }
        frozen_process frozen{*process};
        if (!frozen.await_effect()) {
            return unexpected{without_effect(*process)};
        }
        while (!frozen.has_stopped()) {
            pause();
        }
        std::string doubt = doubt_from(proof);
        if (doubt.empty()) {
            log(log_level::info, "stopping etcd pid={}", *process);
            clients.copy_from(*process, client_ports_);
            frozen.kill();
            clients.open_missing();
            killed = process;
        } else if (doubt != incomplete_log || std::chrono::steady_clock::now() - began > 1s) {
            return unexpected{std::move(doubt)};
        }
    }
}

std::string old_member::commands_to_restore() const {
    namespace fs = std::filesystem;
    const std::string aside = fmt::format(".conclave-{}", std::time(nullptr));
    std::vector<std::string> commands;
    for (const fs::path& each : {folder_ / "snap", log_directory_}) {
        // The files of a folder on another disk have stayed inside it.
        const std::string source =
            fs::exists(each / etcd_guard::retired_name)
                ? fmt::format("{}/{}", aside, etcd_guard::retired_name)
                : shell_word(absolute(folder_ / etcd_guard::retired_name / each.filename()).string()
                  );
        commands.push_back(command_in(each, "./*", aside, fmt::format(" && mv {}/* .", source)));
    }
    const bool has_calls = fs::exists(folder_ / unauthenticated_calls_name);
    const std::string entries = fmt::format(
        "conclave* README {} {}",
        etcd_guard::retired_name,
        has_calls ? unauthenticated_calls_name : ""
    );
    commands.push_back(command_in(folder_, text::trim(entries), aside, ""));
    return fmt::format("{}", fmt::join(commands, " && "));
}

} // namespace conclave::as_etcd
