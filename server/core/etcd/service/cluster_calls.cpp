/// The ensemble as etcd clients see it: its members and their status.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/member_change.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/etcd/service/service.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <limits>

#include "conclave/server_list.hpp"

namespace conclave::etcd {

using kv::method;

namespace {

bytes name_of(server_id member) {
    return fmt::format("server.{}", member.value);
}

bytes url_of(const conclave::peer_address& address) {
    const bool is_ip_v6 = address.host.find(':') != std::string::npos;
    const bytes host = is_ip_v6 ? fmt::format("[{}]", address.host) : address.host;
    return fmt::format("http://{}:{}", host, address.quorum_port);
}

/// In the text format of protobuf, which leaves out a zero.
bytes alarm_text(const kv::alarm_member& raised) {
    const bytes member = raised.member_id == 0 ? "" : fmt::format("memberID:{} ", raised.member_id);
    const bytes_view name = names_of(raised.alarm).at(static_cast<std::size_t>(raised.alarm));
    return fmt::format("{}alarm:{} ", member, name);
}

} // namespace

std::uint64_t key_calls::number_of(server_id member) const {
    return member == server_id{} ? 0 : member_number(cluster_, member);
}

void key_calls::publish_client_urls() {
    if (!keys_.is_active()) {
        return;
    }
    kv::member own;
    const bytes name = name_of(server_.self);
    own.id = number_of(server_.self);
    own.name = {name};
    for (const bytes& each : settings_.client_urls) {
        own.client_urls.push_back({each});
    }
    const std::optional<kv::member> known = keys_.find_member(own.id);
    const bool is_published =
        known ? known->client_urls == own.client_urls : own.client_urls.empty();
    if (!is_published) {
        owner_.submit_order({}, method::publish, kv::server_caller, kv::encode(own));
    }
}

/// With `added`, it is the answer to MemberAdd.
void key_calls::list_members(kv::call_id for_whom, server_id added) {
    std::deque<bytes> texts; // the message holds views of them
    const auto kept = [&texts](bytes text) {
        return kv::text_view{texts.emplace_back(std::move(text))};
    };
    kv::member_list_response all;
    for (const zab::member& each : host_.history().members().stable.members) {
        kv::member& listed = all.members.emplace_back();
        listed.id = number_of(each.id);
        listed.name = kept(name_of(each.id));
        listed.is_learner = !each.is_voter;
        if (const auto server = parse_server(each.address)) {
            for (const conclave::peer_address& address : server->addresses) {
                listed.peer_urls.push_back(kept(url_of(address)));
            }
        }
        if (each.id == server_.self) {
            for (const bytes& url : settings_.client_urls) {
                listed.client_urls.push_back({url});
            }
        } else if (const auto published = keys_.find_member(listed.id)) {
            for (const kv::text_view& url : published->client_urls) {
                listed.client_urls.push_back(kept(bytes{url.value}));
            }
        }
    }
    const auto found = std::ranges::find(all.members, number_of(added), &kv::member::id);
    answer(
        for_whom,
        found == all.members.end() ? kv::encode(all)
                                   : kv::encode(kv::member_add_response{{}, *found, all.members})
    );
}

void key_calls::change_members(const kv::call& what) {
    const zab::membership& members = host_.history().members().stable;
    if (!host_.place().is_serving()) {
        return end(what.id, kv::error::unhealthy);
    }
    // Removed servers may still run, so the ids of all that are known stay unused.
    server_id free_id{members.members.back().id.value + 1};
    while (keys_.find_member(number_of(free_id))) {
        free_id = server_id{free_id.value + 1};
    }
    const auto planned = plan_member_change(what, members, cluster_, free_id);
    if (!planned || host_.place().is_alone) {
        return end(what.id, planned ? kv::error::reconfig_disabled : planned.error());
    }
    bytes request;
    jute::writer{request}(*planned);
    owner_.submit_order(what.id, what.what, what.user, request);
}

void key_calls::on_members_changed(kv::call_id by, method how, bytes_view request) {
    member_change done;
    jute::reader{request}(done);
    if (by != kv::call_id{}) {
        list_members(by, how == method::member_add ? done.subject : server_id{});
    }
}

void key_calls::answer_status(kv::call_id for_whom) {
    const replica::ensemble_place place = host_.place();
    kv::status_response told;
    const bytes storage_version = kv::first_of_series(settings_.announced_version);
    told.version = {settings_.announced_version};
    told.storage_version = {storage_version};
    told.downgrade_info.emplace();
    told.db_size = shown_size(keys_.stored_size());
    told.db_size_in_use = told.db_size;
    const bool has_quota = settings_.quota != std::numeric_limits<std::int64_t>::max();
    told.db_size_quota = has_quota ? settings_.quota : -1;
    told.leader = place.is_serving() ? number_of(place.leader) : 0;
    told.raft_index = static_cast<std::uint64_t>(owner_.orders_finished_up_to().value);
    told.raft_applied_index = told.raft_index;
    told.raft_term = place.current.value;
    told.is_learner = !host_.history().members().stable.is_voter(server_.self);
    std::deque<bytes> texts; // the message holds views of them
    for (const kv::alarm_member& each : alarms()) {
        told.errors.push_back({texts.emplace_back(alarm_text(each))});
    }
    if (!place.is_serving()) {
        told.errors.push_back({kv::status_of(kv::error::no_leader).text});
    }
    answer(for_whom, kv::encode(told));
}

} // namespace conclave::etcd
