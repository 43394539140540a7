/// The ensemble as etcd clients see it: members, status, alarms.
#include "server/kv/caller.hpp"
#include "server/kv/cluster_messages.hpp"
#include "server/replica/keys/key_calls.hpp"
#include "server/replica/keys/member_numbers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "conclave/server_list.hpp"

namespace conclave::replica {

using kv::method;

namespace {

/// Clients look at the version to find out what the server can do.
constexpr bytes_view announced_version = "3.5.21";

bytes name_of(server_id member) {
    return fmt::format("server.{}", member.value);
}

bytes url_of(const conclave::peer_address& address) {
    const bool is_ip_v6 = address.host.find(':') != std::string::npos;
    const bytes host = is_ip_v6 ? fmt::format("[{}]", address.host) : address.host;
    return fmt::format("http://{}:{}", host, address.quorum_port);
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
    const bytes name = name_of(settings_.self);
    own.id = number_of(settings_.self);
    own.name = {name};
    for (const bytes& each : settings_.keys.client_urls) {
        own.client_urls.push_back({each});
    }
    const std::optional<kv::member> known = keys_.find_member(own.id);
    const bool is_published =
        known ? known->client_urls == own.client_urls : own.client_urls.empty();
    if (!is_published) {
        host_.submit_order({}, method::publish, kv::server_caller, kv::encode(own));
    }
}

void key_calls::list_members(kv::call_id for_whom) {
    std::deque<bytes> texts; // the message holds views of them
    const auto kept = [&texts](bytes text) {
        return kv::text_view{texts.emplace_back(std::move(text))};
    };
    kv::member_list_response all;
    for (const zab::member& each : host_.members_in_force().members) {
        kv::member& added = all.members.emplace_back();
        added.id = number_of(each.id);
        added.name = kept(name_of(each.id));
        added.is_learner = !each.is_voter;
        if (const auto server = parse_server(each.address)) {
            for (const conclave::peer_address& address : server->addresses) {
                added.peer_urls.push_back(kept(url_of(address)));
            }
        }
        if (each.id == settings_.self) {
            for (const bytes& url : settings_.keys.client_urls) {
                added.client_urls.push_back({url});
            }
        } else if (const auto published = keys_.find_member(added.id)) {
            for (const kv::text_view& url : published->client_urls) {
                added.client_urls.push_back(kept(bytes{url.value}));
            }
        }
    }
    answer(for_whom, kv::encode(all));
}

/// Writes that need space are refused until keys are deleted. This ends by itself.
bool key_calls::exceeds_quota() const {
    return keys_.live_size() > settings_.keys.quota;
}

void key_calls::answer_status(kv::call_id for_whom) {
    const ensemble_place place = host_.place();
    const bytes alarm = fmt::format("memberID:{} alarm:NOSPACE ", number_of(alarmed_member()));
    kv::status_response told;
    told.version = {announced_version};
    told.db_size = keys_.live_size();
    told.db_size_in_use = told.db_size;
    told.leader = place.is_serving() ? number_of(place.leader) : 0;
    told.raft_index = static_cast<std::uint64_t>(place.applied.value);
    told.raft_applied_index = told.raft_index;
    told.raft_term = place.current.value;
    told.is_learner = !host_.members_in_force().is_voter(settings_.self);
    if (exceeds_quota()) {
        told.errors.push_back({alarm});
    }
    if (!place.is_serving()) {
        told.errors.push_back({kv::status_of(kv::error::no_leader).text});
    }
    answer(for_whom, kv::encode(told));
}

/// All members have the same keys, so all would raise the alarm: the leader's stands for them.
server_id key_calls::alarmed_member() const {
    const ensemble_place place = host_.place();
    return place.is_serving() ? place.leader : settings_.self;
}

/// Deactivating an alarm has no effect: it ends as soon as its reason does.
void key_calls::answer_alarm(const kv::call& what) {
    const auto asked = kv::decode<kv::alarm_request>(what.request);
    if (!asked) {
        return end(what.id, kv::error::malformed_request);
    }
    if (asked->action > kv::alarm_action::deactivate || asked->alarm > kv::alarm_type::corrupt) {
        return end(what.id, kv::error::invalid_alarm);
    }
    kv::alarm_response told;
    if (asked->action == kv::alarm_action::get && exceeds_quota() &&
        asked->alarm != kv::alarm_type::corrupt) {
        told.alarms.push_back({number_of(alarmed_member()), kv::alarm_type::no_space});
    }
    answer(what.id, kv::encode(told));
}

} // namespace conclave::replica
