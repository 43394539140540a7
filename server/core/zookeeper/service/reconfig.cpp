/// The request `reconfig`, and the node that shows the members (zookeeper-protocol 7.4, 7.5).
#include "server/core/zookeeper/service/proposer.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/assert.hpp>

#include <utility>

namespace conclave::zookeeper {

namespace {

auto members_after(const reconfig_request& lists, const replica::host& host) {
    return replica::reconfigured(
        host.members().stable,
        {lists.joining, lists.leaving, lists.new_members, lists.current_config},
        host.configured().reconfiguration
    );
}

} // namespace

bool proposer::changes_members(const replica::forwarded_request& request) const {
    return type_of(request) == opcode::reconfig && !host_.place().is_alone;
}

/// In ZooKeeper's procedure, a new server is running before it is added. It has no data until then.
bool proposer::awaits_newcomers(const replica::forwarded_request& request) const {
    if (!changes_members(request) || !server_.reconfig_enabled || !host_.can_change_members() ||
        !preparation_.may_write(tree::config_path, {request.session, request.who})) {
        return false;
    }
    reconfig_request lists;
    jute::reader in{request.body};
    in(lists);
    if (!in.ok()) {
        return false;
    }
    const auto wanted = members_after(lists, host_);
    return wanted && host_.invite(*wanted);
}

bool proposer::lets_anyone_reconfigure() const {
    return server_.reconfig_enabled &&
           preparation_.may_write(tree::config_path, {session_id{}, {}});
}

/// The checks in ZooKeeper's order (zookeeper-protocol 5.2).
result<zab::membership> proposer::check_reconfig(const replica::write_request& asked) {
    if (!server_.reconfig_enabled) {
        return unexpected{errc::reconfig_disabled};
    }
    if (const errc objection = keeper_.check_session(asked); objection != errc::ok) {
        return unexpected{objection};
    }
    reconfig_request lists;
    jute::reader in{asked.body};
    in(lists);
    if (!in.ok()) {
        return unexpected{errc::marshalling_error};
    }
    if (!host_.can_change_members()) {
        return unexpected{errc::reconfig_in_progress};
    }
    auto wanted = members_after(lists, host_);
    if (!wanted) {
        const bool is_stale = wanted.error() == replica::membership_error::bad_version;
        return unexpected{is_stale ? errc::bad_version : errc::bad_arguments};
    }
    std::optional<zab::membership> next = host_.with_quorum(*std::move(wanted));
    if (!next) {
        return unexpected{errc::new_config_no_quorum};
    }
    if (!preparation_.may_write(tree::config_path, {asked.request.session, asked.request.who})) {
        return unexpected{errc::no_auth};
    }
    if (!replica::are_ids_possible(*next, server_.reconfiguration)) {
        return unexpected{errc::bad_arguments};
    }
    return *std::move(next);
}

} // namespace conclave::zookeeper
