/// Changes of the membership: by `reconfig`, and by the configuration files (zab 5.1, 5.3;
/// zookeeper-protocol 7.4, 7.5).
#include "server/core/etcd/service/member_change.hpp"
#include "server/core/etcd/service/order_request.hpp"
#include "server/core/replica/membership_text.hpp"
#include "server/core/replica/replica.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::replica {

namespace {

/// Voters that have not joined yet, so that their disk is unknown and they have no vote.
std::ptrdiff_t unseen_count(const zab::membership& members) {
    return std::count_if(members.members.begin(), members.members.end(), [](const auto& each) {
        return each.is_voter && each.storage == zab::storage_id{};
    });
}

} // namespace

bool replica::changes_members(const forwarded_request& request) const {
    const bool is_of_etcd = is_order(request.type) && is_member_change(method_of(request.type));
    return (request.type == opcode::reconfig || is_of_etcd) && !is_alone();
}

/// While the ensemble admits a new disk, a reconfig waits for a moment. Refusing it with "another
/// change is in progress" would be hard to understand for the client.
bool replica::can_take(const forwarded_request& request) const {
    return core_->can_propose() && !(changes_members(request) && core_->is_admitting());
}

/// The checks in ZooKeeper's order (zookeeper-protocol 5.2).
result<zab::membership>
replica::check_reconfig(server_id asker, const forwarded_request& request, bytes_view body) {
    if (!settings_.reconfig_enabled) {
        return unexpected{errc::reconfig_disabled};
    }
    if (const errc objection = check_session(asker, request); objection != errc::ok) {
        return unexpected{objection};
    }
    reconfig_request asked;
    jute::reader in{body};
    in(asked);
    if (!in.ok()) {
        return unexpected{errc::marshalling_error};
    }
    if (!core_->can_change_membership()) {
        return unexpected{errc::reconfig_in_progress};
    }
    result<zab::membership> next =
        reconfigured(core_->members().stable, asked, settings_.reconfiguration);
    if (!next) {
        return next;
    }
    next = core_->with_storages(*std::move(next));
    if (!core_->could_decide(*next)) {
        return unexpected{errc::new_config_no_quorum};
    }
    if (!preparation_.may_write(tree::config_path, {request.session, request.who})) {
        return unexpected{errc::no_auth};
    }
    if (!are_ids_possible(*next, settings_.reconfiguration)) {
        return unexpected{errc::bad_arguments};
    }
    return next;
}

/// The members also hold the znodes, and rights on keys say nothing about those. So an etcd client
/// needs the consent of the configuration, unless any ZooKeeper client could do the same.
result<zab::membership> replica::check_member_change(kv::method how, bytes_view body) {
    const bool is_open =
        settings_.reconfig_enabled && preparation_.may_write(tree::config_path, {session_id{}, {}});
    if (!settings_.keys.reconfig_enabled && !is_open) {
        return unexpected{errc::reconfig_disabled};
    }
    if (!core_->can_change_membership()) {
        return unexpected{errc::reconfig_in_progress};
    }
    member_change asked;
    jute::reader{body}(asked); // without its lines it has no voters, and is refused
    reconfig_request whole;
    whole.new_members = asked.lines;
    whole.current_config = asked.based_on.value;
    auto next = reconfigured(core_->members().stable, whole, settings_.reconfiguration);
    if (!next || !are_ids_possible(*next, settings_.reconfiguration)) {
        return unexpected{next ? errc::bad_arguments : next.error()};
    }
    if (how == kv::method::member_promote && !core_->is_caught_up(asked.subject)) {
        return unexpected{errc::connection_loss};
    }
    next = core_->with_storages(*std::move(next));
    return core_->could_decide(*next) ? next : unexpected{errc::new_config_no_quorum};
}

/// @return nothing if it was proposed, else why not.
std::optional<prepared_write> replica::propose_reconfig(
    server_id asker, std::uint64_t boot, const forwarded_request& request, bytes_view body
) {
    result<zab::membership> next = is_order(request.type)
                                       ? check_member_change(method_of(request.type), body)
                                       : check_reconfig(asker, request, body);
    if (!next) {
        preparation_.begin(false);
        return prepared_write{failure{next.error(), {}}, {}};
    }
    const zab::origin origin{asker, boot, request.sequence};
    const zxid at = core_->propose_membership(origin, *std::move(next));
    note_proposal(body.size());
    log(log_level::info,
        "reconfiguration proposed zxid=0x{:x} session=0x{:x} server={}",
        at.value,
        request.session.value,
        asker.value);
    return std::nullopt;
}

/// An entry about the members was applied; `known`: the version of those in force before it.
void replica::on_members_applied(const zab::entry& committed, zxid known) {
    configured_.compare_again();
    if (committed.kind == zab::entry_kind::membership && is_own(committed)) {
        awaiting_activation_ = writes_.take_committed(committed.from.sequence);
    }
    const bool is_activation = committed.kind == zab::entry_kind::activation;
    if (members_in_force().configured != known) {
        announce_members();
    } else if (is_activation) {
        log(log_level::info,
            "storage of a member admitted zxid=0x{:x} unseen={}",
            committed.at.value,
            unseen_count(members_in_force()));
    }
    if (is_activation && awaiting_activation_) {
        answer_reconfig(*std::exchange(awaiting_activation_, std::nullopt));
    }
}

void replica::announce_members() {
    const zab::membership& members = members_in_force();
    bytes text = config_text(members);
    if (text.empty()) {
        return; // a standalone server
    }
    for (const zab::member& each : members.members) {
        log(log_level::info, "member server.{}={}", each.id.value, each.address);
    }
    log(log_level::info,
        "membership in force version=0x{:x} voters={} observers={} unseen={}",
        members.configured.value,
        members.voter_count(),
        members.members.size() - members.voter_count(),
        unseen_count(members));
    pending_.members = std::move(text);
    warn_of_other_lines();
}

namespace {

/// It has no line then.
bool ran_alone(const zab::membership& members) {
    return members.members.size() == 1 && members.members.front().address.empty();
}

} // namespace

/// The configuration files decide until a client changes the members with `reconfig`: from then on
/// the files may be out of date. A membership from the files has the first zxid of an epoch as its
/// version, which no `reconfig` can have.
bool replica::may_files_change(const zab::membership& in_force) const {
    return !settings_.reconfig_enabled && in_force.configured.counter() == 0;
}

/// Changes the members to those of the configuration files: at once if this server was standalone
/// before and a quorum of them follows it, else once the files of a quorum agree (decision 10).
void replica::adopt_configured_members() {
    if (configured_.is_settled() || is_alone() || !is_leading() ||
        !core_->can_change_membership()) {
        return;
    }
    const zab::membership& now = core_->members().stable;
    const zxid version{core_->current_epoch(), 0};
    std::optional<zab::membership> next;
    if (ran_alone(now)) {
        next = configured_.founders();
    } else if (may_files_change(now) && now.configured < version) {
        next = configured_.change_of(now);
    }
    if (!next) {
        return configured_.settle();
    }
    next = core_->with_storages(*std::move(next));
    if (!core_->could_decide(*next)) {
        return;
    }
    if (now.configured < version) {
        next->configured = version;
    }
    log(log_level::info,
        "members change to those of the configuration files change=\"{}\"",
        configured_.difference_from(now));
    core_->propose_membership(zab::origin{settings_.self, settings_.boot, 0}, *std::move(next));
}

/// Warns an operator who has edited the server lines that they are not in force.
void replica::warn_of_other_lines() {
    zab::membership expected = state_.members().stable;
    const bool is_settled = expected.version > zxid{} && !state_.members().is_joint &&
                            !ran_alone(expected) && !is_alone();
    const zab::member* const own = configured_.own().find(settings_.self);
    const bool is_joining =
        own != nullptr && !may_files_change(expected) && expected.find(settings_.self) == nullptr;
    if (is_joining) { // it names itself, and waits to be added by a reconfig
        expected.members.push_back(*own);
    }
    const bytes difference = is_settled ? configured_.difference_from(expected) : bytes{};
    if (difference == std::exchange(other_lines_, difference) || difference.empty()) {
        return;
    }
    log(log_level::warning,
        "the server lines of the configuration differ from the members of the ensemble "
        "difference=\"{}\": {}",
        difference,
        may_files_change(state_.members().stable)
            ? "they take effect once a majority of the servers has been restarted with the same "
              "lines"
            : "they have no effect, because the members of this ensemble are changed with reconfig"
    );
}

/// The reply shows the node as it is now.
void replica::answer_reconfig(own_write request) {
    if (const opcode type = request.request.type; is_order(type)) {
        return calls_.on_members_changed(request.call, method_of(type), request.request.body);
    }
    audit(request, {});
    connection* from = clients_.find(request.from);
    const waiting_request* waiting = from == nullptr || from->close_after_output
                                         ? nullptr
                                         : from->waiting.find(request.sequence);
    if (waiting == nullptr) {
        ++counters_.replies_without_receiver;
        return;
    }
    const std::optional<tree::node_view> node = state_.nodes().find(tree::config_path);
    CONCLAVE_ASSERT(node);
    bytes reply;
    {
        const jute::frame_scope frame{reply};
        jute::writer to{reply};
        to(reply_header{waiting->header.id, last_applied(), errc::ok});
        to(node->data, node->to_stat());
    }
    answer_waiting(*from, request.sequence, std::move(reply));
}

} // namespace conclave::replica
