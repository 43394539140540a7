#include "server/etcd_program/takeover/old_member.hpp"

#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/daemon/etcd_guard.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/takeover/locking_process.hpp"
#include "server/etcd_program/takeover/running_flags.hpp"
#include "server/etcd_program/takeover/switch_marks.hpp"
#include "server/tools/from_etcd/log_replay.hpp"

#include <conclave/log_line.hpp>

#include <csignal>
#include <fcntl.h>
#include <sys/file.h>
#include <thread>

namespace conclave::as_etcd {

namespace {

constexpr std::string_view incomplete_log = "etcd's log ends in an incomplete or damaged record";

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
}

std::string old_member::objection(const given_flags& flags) const {
    const std::optional<pid_t> process = find_locking_process(etcd_guard::database_in(folder_));
    if (!process || ::kill(*process, 0) != 0) {
        return fmt::format(
            "no etcd that this user may stop runs on {}; run the copy as etcd's user, and where it "
            "sees etcd's process",
            folder_.string()
        );
    }
    for (const endpoint& each : ports_) {
        if (const auto held = fence::hold_port(each);
            held || held.error() != std::errc::address_in_use) {
            return fmt::format(
                "etcd does not listen on {}; give the copy the flags and the network of etcd",
                to_string(each)
            );
        }
    }
    return objection_to_flags(flags, *process);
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
result<std::vector<fence::descriptor>, std::string> old_member::stop(migration::log_tail* proof
) const {
    using namespace std::chrono_literals;
    const auto began = std::chrono::steady_clock::now();
    const auto pause = [&] {
        std::this_thread::sleep_for(2ms);
        if (std::chrono::steady_clock::now() - began > 30s) {
            refuse_start(
                "cannot stop the etcd on {}, or take its port {}; stop it yourself, and start the "
                "copy again",
                folder_.string(),
                to_string(ports_.front())
            );
        }
    };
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
            return held;
        }
        const auto process = find_locking_process(etcd_guard::database_in(folder_));
        if (!process || process == killed) {
            continue;
        }
        frozen_process frozen{*process};
        while (!frozen.has_stopped()) {
            pause();
        }
        std::string doubt = doubt_from(proof);
        if (doubt.empty()) {
            log(log_level::info, "stopping etcd pid={}", *process);
            frozen.kill();
            killed = process;
        } else if (doubt != incomplete_log || std::chrono::steady_clock::now() - began > 1s) {
            return unexpected{std::move(doubt)};
        }
    }
}

} // namespace conclave::as_etcd
