/// The ensemble as etcd clients see it: its members and their status.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/member_change.hpp"
#include "server/core/etcd/service/member_identity.hpp"
#include "server/core/etcd/service/member_list.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/etcd/service/service.hpp"
#include "server/core/replica/membership_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <limits>

#include "conclave/server_list.hpp"

namespace conclave::etcd {

using kv::method;

namespace {

/// In the text format of protobuf, which leaves out a zero.
bytes alarm_text(const kv::alarm_member& raised) {
    const bytes member = raised.member_id == 0 ? "" : fmt::format("memberID:{} ", raised.member_id);
    const bytes_view name = names_of(raised.alarm).at(static_cast<std::size_t>(raised.alarm));
    return fmt::format("{}alarm:{} ", member, name);
}

} // namespace

std::uint64_t key_calls::number_of(server_id member) const {
    if (member == server_.self) {
        return own_number_;
    }
    const zab::member* const known = host_.history().members().find(member);
    if (known != nullptr) {
        return member_number(cluster_, *known);
    }
    return member == server_id{} ? 0 : member_number(cluster_, member);
}

/// The ids of a cluster with named members are known from the start. Others follow from the secret
/// of the ensemble.
void key_calls::settle_numbers(std::uint64_t cluster_by_secret) {
    const zab::member* const own = server_.ensemble.find(server_.self);
    const auto named = own != nullptr ? identity_in(own->address) : std::nullopt;
    cluster_ = named ? named->cluster : cluster_by_secret;
    own_number_ = named ? named->id : member_number(cluster_, server_.self);
}

bytes key_calls::own_name() const {
    return settings_.member_name.empty() ? default_name_of(server_.self) : settings_.member_name;
}

bool key_calls::is_published() const {
    const std::optional<kv::member> known = keys_.find_member(own_number_);
    if (!known) {
        return settings_.client_urls.empty();
    }
    const auto is_same = [](const kv::text_view& one, const bytes& other) {
        return one.value == other;
    };
    return known->name.value == own_name() &&
           std::ranges::equal(known->client_urls, settings_.client_urls, is_same);
}

/// Publishing is a write to the key store, so it waits until a client has used that store. Only
/// `default` has introductions, and a data format to keep.
bool key_calls::may_publish() const {
    return keys_.is_active() || replica::has_named_members(server_.ensemble) ||
           !host_.tenant().is_default();
}

void key_calls::publish_client_urls() {
    if (may_publish() && !is_published()) {
        owner_.submit_order({}, method::publish, kv::server_caller, own_row());
    }
}

/// Clients such as Vault replace their addresses with the list of members before their first write.
bytes key_calls::introduction() const {
    return may_publish() ? bytes{} : own_row();
}

void key_calls::on_introduction(server_id from, bytes_view row) {
    if (!row.empty()) {
        introductions_[from] = row;
    }
}

bytes key_calls::own_row() const {
    kv::member own = keys_.find_member(own_number_).value_or(kv::member{own_number_});
    const bytes name = own_name();
    own.name = {name};
    own.client_urls.clear();
    for (const bytes& each : settings_.client_urls) {
        own.client_urls.push_back({each});
    }
    return kv::encode(own);
}

/// With `added`, it is the answer to MemberAdd.
void key_calls::list_members(kv::call_id for_whom, server_id added) {
    member_list all{cluster_, settings_.peer_scheme};
    for (const zab::member& each : host_.history().members().stable.members) {
        std::optional<kv::member> row = keys_.find_member(member_number(cluster_, each));
        if (const auto told = introductions_.find(each.id); !row && told != introductions_.end()) {
            row = kv::decode<kv::member>(told->second);
        }
        all.add(each, row);
        if (each.id == server_.self) {
            all.correct_last(own_name(), settings_.client_urls);
        }
    }
    if (const auto way = is_encrypted_.find(for_whom.connection); way != is_encrypted_.end()) {
        all.keep_client_urls(way->second);
    }
    answer(for_whom, added == server_id{} ? all.encode() : all.encode_addition(added));
}

/// Removed servers may still run, so their ids stay unused as long as possible.
newcomer key_calls::choose_newcomer() const {
    const zab::membership& members = host_.history().members().stable;
    server_id id{members.members.back().id.value + 1};
    if (!replica::has_named_members(members)) {
        while (keys_.find_member(number_of(id))) {
            id = server_id{id.value + 1};
        }
        return {id, number_of(id)};
    }
    // A removed member with a name exits, so its id is free again after a while. The version
    // spreads the choice.
    const auto version = static_cast<std::uint64_t>(members.version.value);
    const std::uint64_t number = member_number(server_.boot + version, id);
    id = server_id{static_cast<std::uint32_t>(1 + number % server_id_max_with_ttl)};
    for (std::uint32_t tried = 0; members.find(id) != nullptr && tried < server_id_max; ++tried) {
        id = server_id{1 + id.value % server_id_max_with_ttl};
    }
    return {members.find(id) == nullptr ? id : server_id{server_id_max + 1}, number};
}

void key_calls::change_members(const kv::call& what) {
    const zab::membership& members = host_.history().members().stable;
    if (!host_.place().is_serving()) {
        return end(what.id, kv::error::unhealthy);
    }
    auto planned = plan_member_change(what, members, cluster_, choose_newcomer());
    if (!planned || host_.place().is_alone) {
        return end(what.id, planned ? kv::error::reconfig_disabled : planned.error());
    }
    if (!replica::has_named_members(members)) {
        const std::uint64_t number = number_of(planned->subject);
        planned->published =
            row_after_change(what, number, planned->subject, keys_.find_member(number));
    }
    bytes request;
    jute::writer{request}(*planned);
    submit(what, request);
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
    told.raft_term = header().raft_term;
    const zab::member* const own = host_.history().members().stable.find(server_.self);
    // Unlike the list, this includes a member that awaits its vote: /readyz/non_learner must
    // not pass before an added member votes.
    told.is_learner = own == nullptr || !own->is_voter;
    std::deque<bytes> texts; // the message holds views of them
    for (const kv::alarm_member& each : maintenance_.alarms()) {
        told.errors.push_back({texts.emplace_back(alarm_text(each))});
    }
    if (!place.is_serving()) {
        told.errors.push_back({kv::status_of(kv::error::no_leader).text});
    }
    answer(for_whom, kv::encode(told));
}

} // namespace conclave::etcd
