/// The follower decides when its copy becomes the data of a server.
#include "server/tools/from_zookeeper/takeover/follower.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <conclave/log_line.hpp>
#include <conclave/text.hpp>

namespace conclave::takeover {

using namespace std::chrono_literals;

/// A leader with a slow disk can commit after its followers have stopped. So the follower keeps
/// receiving until the leader has ended or stepped down.
bool follower::is_copy_final() const {
    return is_proved() && (settings_.source.files || !proof_.is_linked());
}

/// Servers that have merely crashed return. That is harmless only if their ports are taken.
bool follower::is_old_ensemble_gone() const {
    return proof_.are_all_voters_stopped() ||
           (replaced_ && proof_.state_of(*replaced_) == member_state::stopped);
}

/// After a rehearsal the old servers are meant to run.
fence::takeover_record follower::make_record(fence::takeover_ending ending) const {
    const bool has_none = settings_.source.files || proof_.may_have_quorum();
    return {
        false,
        has_none ? std::vector<endpoint>{} : election_addresses(proof_.members()),
        ending,
        settings_.source.name};
}

/// The ports are taken before the copy is sealed: an old server that started in between could
/// accept writes, and the sealed copy would be served later without them.
result<void, std::string> follower::hold_ports() {
    if (!settings_.server) {
        return {};
    }
    const new_server& own = *settings_.server;
    std::vector<endpoint> wanted = own.listeners;
    wanted.insert(wanted.end(), own.secure_listeners.begin(), own.secure_listeners.end());
    if (own.members.servers.contains(own.id)) {
        wanted.push_back(quorum_address(own.members.servers.at(own.id)));
    }
    std::vector<fence::descriptor> held;
    std::set<std::uint16_t> numbers; // two names of one port may overlap
    for (const endpoint& each : wanted) {
        if (auto port = fence::hold_port(each)) {
            held.push_back(std::move(*port));
            numbers.insert(each.port);
        } else if (port.error() == std::errc::address_in_use && !numbers.contains(each.port)) {
            obstacle_ = fmt::format(
                "{} is in use; stop the ZooKeeper server or other program that has it",
                to_string(each)
            );
            return unexpected{obstacle_};
        }
    }
    held_ports_ = std::move(held);
    return {};
}

void follower::on(finish_request& what, instant at) {
    if (request_) {
        return what.answer(unexpected{std::string{"another command is finishing this copy"}});
    }
    request_ = std::move(what);
    requested_at_ = at;
    if (settings_.source.files && !request_->order.is_forced) {
        request_->order.old_data = {*settings_.source.files};
    }
}

/// @return an empty text if the order can be carried out now
std::string follower::objection_to(const finish_order& order) const {
    if (!has_copy()) {
        return "the copy of ZooKeeper's data is not complete yet";
    }
    if (!copy_->mismatch().empty()) {
        return copy_->mismatch();
    }
    if (order.is_forced || is_copy_final()) {
        return {};
    }
    if (const auto& files = settings_.source.files) {
        const bool may_run = proof_.members().servers.empty()
                                 ? is_log_in_use(list_files(*files)).value_or(true)
                                 : proof_.may_have_quorum();
        return may_run ? "ZooKeeper may still accept writes. Stop it; if it is stopped, follow "
                         "with its zoo.cfg, so that its port shows that"
                       : "";
    }
    if (proof_.may_have_quorum()) {
        return std::string{writes_possible_text};
    }
    if (proof_.is_linked()) {
        return "ZooKeeper's leader still leads; stop it";
    }
    return order.old_data.empty() ? std::string{no_proof_text} : "";
}

/// Starting ZooKeeper again undoes this refusal. Clients that a switch locks out may not recover.
bool follower::may_switch_unasked() {
    const findings found = review_new_server();
    if (!found.objections.empty()) {
        obstacle_ = fmt::format(
            "not switching: {}. Start ZooKeeper again and fix that, or switch anyway with "
            "conclaved follow --finish",
            found.objections.front()
        );
    }
    return found.objections.empty();
}

void follower::advance_switch(instant now) {
    obstacle_.clear();
    if (settings_.is_automatic && is_copy_final() && is_old_ensemble_gone() &&
        may_switch_unasked() && hold_ports()) {
        return finish_with({});
    }
    if (!request_ || request_->is_withdrawn()) {
        return request_.reset();
    }
    const std::string objection = objection_to(request_->order);
    if (objection.empty() && hold_ports()) {
        return finish_with(request_->order);
    }
    // A server that was stopped just before the command needs a moment to end. A leader without a
    // quorum needs a tick to step down.
    const bool is_under_way = proof_.holds() || (proof_.is_linked() && !proof_.may_have_quorum());
    if (now > requested_at_ + (is_under_way ? 60s : 1s)) {
        request_->answer(unexpected{objection.empty() ? obstacle_ : objection});
        request_.reset();
    }
}

void follower::finish_with(const finish_order& order) {
    using fence::takeover_ending;
    const bool is_rehearsal = order.is_forced && proof_.may_have_quorum();
    const takeover_ending ending = is_copy_final() ? takeover_ending::proved
                                   : is_rehearsal  ? takeover_ending::rehearsal
                                                   : takeover_ending::unknown;
    std::string report;
    // With a proof the logs could only add writes that no client knows of, and that differ between
    // the new servers.
    if (!order.old_data.empty() && !is_copy_final()) {
        copy_->save();
        try {
            report = apply_old_logs(*copy_, settings_, order);
        } catch (const refusal& problem) {
            std::exchange(request_, std::nullopt)->answer(unexpected{std::string{problem.what()}});
            held_ports_.clear();
            copy_.reset();
            copy_ = stored_copy::open(settings_.folder.copy());
            return;
        }
    }
    source_.request_stop(); // it would dial the new servers
    const std::string installed = install(settings_.folder, std::move(copy_), make_record(ending));
    for (const std::string_view line : text::split(installed, '\n')) {
        log_line(log_level::info, line);
    }
    is_finished_ = true;
    if (request_) {
        request_->answer(report + installed);
    }
}

/// A server without data and with a record never helps to bootstrap an ensemble, so this is safe
/// whatever the copy lacks. But servers that ran before ZooKeeper stopped have other data.
void follower::on(const event::left_behind&, instant) {
    if (has_early_servers_ || proof_.is_linked() || proof_.holds() || is_copying_ ||
        !hold_ports()) {
        return;
    }
    log(log_level::info, "the other servers have switched; this one gets its data from them");
    write_record(settings_.folder, make_record(fence::takeover_ending::unknown));
    copy_.reset();
    std::filesystem::remove_all(settings_.folder.copy());
    is_finished_ = true;
}

} // namespace conclave::takeover
