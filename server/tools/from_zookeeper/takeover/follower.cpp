/// The follower applies the events of its source to the copy.
#include "server/tools/from_zookeeper/takeover/follower.hpp"

#include "server/tools/from_zookeeper/takeover/disk_space.hpp"
#include "server/tools/from_zookeeper/takeover/listener_review.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/readiness.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/preflight/progress_log.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::takeover {

using namespace std::chrono_literals;

follower::follower(follower_settings settings)
    : settings_(std::move(settings)), lock_(claim(settings_)) {
    if (settings_.discards_copy) {
        std::filesystem::remove_all(settings_.folder.copy());
    }
    require_space(settings_.folder.path());
    copy_ = stored_copy::open(settings_.folder.copy());
    if (copy_ && settings_.source.files && copy_->origin() != origin()) {
        refuse(
            "the copy in {} comes from another ZooKeeper. Correct the directory, or discard the "
            "copy with --fresh",
            settings_.folder.path().string()
        );
    }
    if (!settings_.is_automatic) {
        first_link_due_ = std::chrono::steady_clock::now() + first_link_patience;
    }
    publish();
    start_threads();
    if (settings_.server) {
        new_server_watch_ = watch_new_servers(settings_, hints_, inbox_);
    }
    commands_ = serve_commands(
        settings_.folder,
        [this] { return current(); },
        [this](finish_request request) { inbox_.post({std::move(request)}); }
    );
}

void follower::start_threads() {
    source_task task{settings_.source, hints_, inbox_};
    task.spool = settings_.folder.path();
    if (copy_) {
        task.copy = copy_->position();
        task.members = or_refuse(parse_members(copy_->origin(), {}));
        inbox_.post({event::members{task.members}});
    }
    source_ = start_source(std::move(task));
}

void follower::run() {
    instant status_due;
    while (!is_finished_) {
        maintenance::progress::current().stop_if_interrupted();
        const bool is_switching = !proof_.may_have_quorum() || request_;
        std::optional<timed_event> next = inbox_.take(is_switching ? 2ms : 20ms);
        if (next) {
            std::visit([&](auto& what) { on(what, next->at); }, next->what);
        }
        const instant now = std::chrono::steady_clock::now();
        watch_mismatch(now);
        if (!is_finished_ && inbox_.size() == 0) {
            advance_switch(now);
        }
        if (is_finished_ || now >= status_due) {
            publish();
            status_due = now + (is_switching ? 2ms : 20ms);
        }
        save_if_due(now);
        if (proof_.is_linked()) {
            review_listeners_if_due(now);
        }
    }
}

void follower::watch_mismatch(instant now) {
    if (!copy_ || copy_->mismatch().empty()) {
        mismatch_since_.reset();
    } else if (!mismatch_since_) {
        log(log_level::warning, "{}; waiting for the next digests", copy_->mismatch());
        mismatch_since_ = now;
    } else if (now > *mismatch_since_ + 2s) {
        discard_copy(std::string{copy_->mismatch()});
    }
}

/// An objection stays, because its clients may merely be reconnecting. The review pauses once a
/// server is stopped: that may be the switch, which closes the sockets and must not be delayed.
void follower::review_listeners_if_due(instant now) {
    const bool is_first = listeners_due_ == instant{};
    const auto is_stopped = [this](const auto& each) {
        return proof_.state_of(each.first) == member_state::stopped;
    };
    if (!settings_.server || now < listeners_due_ || !of_listeners_.objections.empty() ||
        (!is_first && std::ranges::any_of(proof_.members().servers, is_stopped))) {
        return;
    }
    of_listeners_ =
        review_listeners(proof_.members(), *settings_.server, sockets_of_this_machine());
    listeners_due_ = now + 3s;
}

/// Frequent saves leave little to write during the pause of the switch.
void follower::save_if_due(instant now) {
    if (has_copy() && (now >= save_due_ || copy_->has_many_changes())) {
        require_space(settings_.folder.path());
        copy_->save();
        save_due_ = std::chrono::steady_clock::now() + 1s;
    }
}

std::string follower::origin() const {
    const auto& files = settings_.source.files;
    return files ? "files=" + std::filesystem::weakly_canonical(files->data_directory).string()
                 : members_text(proof_.members());
}

void follower::on(const event::receiving&, instant) {
    is_copying_ = true;
    first_link_due_.reset();
}

void follower::on(const event::snapshot& what, instant) {
    log(log_level::info,
        "snapshot received zxid=0x{:x} nodes={} sessions={}",
        what.at.value,
        what.counted.node_count,
        what.sessions.size());
    copy_.reset();
    publish();
    std::filesystem::remove(settings_.folder.copy() / "data.mdb");
    require_space(settings_.folder.path(), copy_size_of(what.counted));
    using maintenance::progress;
    progress::current().begin(
        "storing the snapshot", what.counted.node_count, progress::unit::nodes
    );
    const preflight::progress_log shown;
    copy_ = stored_copy::load(settings_.folder.copy(), what);
}

void follower::on(const event::committed& what, instant at) {
    proof_.on_transaction(at);
    const auto next = maintenance::decode_zookeeper_transaction(what.transaction);
    if (const auto applied = copy_->apply(*next, settings_.source.verifies_digests); !applied) {
        discard_copy(applied.error());
    }
}

void follower::on(const event::linked& what, instant at) {
    if (const auto completed = copy_->on_linked(what.of_leader); !completed) {
        return discard_copy(completed.error());
    }
    copy_->set_origin(origin());
    copy_->save();
    proof_.on_linked(what.leader, at);
    review_listeners_if_due(at);
    is_copying_ = false;
    first_link_due_.reset();
    link_problem_.clear();
    current_at_ = at;
}

void follower::on(const event::members& what, instant at) {
    if (what.list == proof_.members()) {
        return;
    }
    proof_.on_members(what.list, at);
    member_watches_.clear();
    member_watches_ = watch_members(what.list, settings_.source, hints_, inbox_);
    if (const auto& own = settings_.server) {
        const renumbering new_ids{what.list, own->members};
        const server_list old = new_ids(what.list);
        replaced_ = is_replaced_in_place(old, own->members)
                        ? std::optional{renumbering{own->members, what.list}(own->id)}
                        : std::nullopt;
        hints_.shares_hosts = share_a_server(old, own->members);
        const std::lock_guard lock{hints_.mutex};
        hints_.new_ids = new_ids;
    }
    members_problem_ = objection_to_members(what.list, settings_);
    if (proof_.is_linked()) {
        copy_->set_origin(origin());
    }
}

void follower::on(const event::pinged& what, instant at) {
    proof_.on_ping(at);
    last_proposed_ = what.last_proposed;
    ++ping_count_;
}

void follower::on(const event::echoed& what, instant) {
    proof_.on_echo(what.requested_at);
    has_early_servers_ =
        hints_.running_new_server >= 0 && (has_early_servers_ || proof_.may_have_quorum());
    current_at_ = std::chrono::steady_clock::now();
    echo_time_ = current_at_ - what.requested_at;
}

void follower::on(const event::unlinked& what, instant at) {
    proof_.on_unlinked(what.is_closed_by_leader);
    is_copying_ = false;
    link_problem_ = what.reason;
    if (first_link_due_ && at > *first_link_due_) {
        throw refusal{what.reason};
    }
}

void follower::on(const event::failed& what, instant) {
    throw refusal{what.reason};
}

void follower::on(const event::member_seen& what, instant at) {
    proof_.on_member_state(what.id, what.state, at);
}

/// The server that sent the snapshot may have differed from today's leader, so one new snapshot is
/// worth a try. More would only burden the leader.
void follower::discard_copy(const std::string& reason) {
    source_ = {};
    member_watches_.clear();
    inbox_.clear();
    proof_ = {};
    copy_.reset();
    std::filesystem::remove(settings_.folder.copy() / "data.mdb");
    if (std::exchange(has_discarded_copy_, true)) {
        refuse(
            "{}, also after a new snapshot. ZooKeeper's servers may differ: compare them with "
            "conclave diff. If they do not, and ZooKeeper logs digest mismatches too, follow with "
            "--ignore-digests or takeover.verifyDigests=false",
            reason
        );
    }
    log(log_level::warning, "{}; asking for a new snapshot", reason);
    start_threads();
}

} // namespace conclave::takeover
