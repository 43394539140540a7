#include "server/core/etcd/service/member_list.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/member_identity.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/replica/membership_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::etcd {

namespace {

/// A reconfig of a ZooKeeper client may have moved the member since its URLs were published.
bool are_urls_of(const ensemble_server& line, const std::vector<kv::text_view>& urls) {
    return std::ranges::equal(line.addresses, urls, [](const auto& at, const kv::text_view& url) {
        return parse_url(url.value) == endpoint{at.host, at.quorum_port};
    });
}

} // namespace

bytes default_name_of(server_id member) {
    return fmt::format("server.{}", member.value);
}

bytes row_after_change(
    const kv::call& what, std::uint64_t number, server_id id, std::optional<kv::member> before
) {
    const bytes name = default_name_of(id);
    kv::member row{number};
    if (what.what == kv::method::member_add) {
        row.peer_urls = kv::decode<kv::member_add_request>(what.request).value().peer_urls;
    } else if (what.what == kv::method::member_update) {
        row = std::move(before).value_or(kv::member{number, {name}});
        row.peer_urls = kv::decode<kv::member_request>(what.request).value().peer_urls;
    } else {
        return {};
    }
    return kv::encode(row);
}

void member_list::add(const zab::member& which, const std::optional<kv::member>& published) {
    const auto parsed = parse_server(which.address);
    const ensemble_server line = parsed ? *parsed : ensemble_server{};
    const std::optional<member_identity> named = identity_in(line);
    has_identities_ = named.has_value();
    ids_.push_back(which.id);
    kv::member& listed = members_.emplace_back(published.value_or(kv::member{}));
    listed.id = member_number(cluster_, which);
    // A member that only awaits its vote needs no promotion.
    listed.is_learner = !which.is_voter && !replica::awaits_vote(which);
    if (!published) {
        listed.name = kept(named ? named->name : default_name_of(which.id));
    }
    // Scripts expect a URL also of a standalone server, so it gets etcd's default.
    if (line.addresses.empty()) {
        listed.peer_urls.assign(1, kept("http://localhost:2380"));
        return;
    }
    if (!named && are_urls_of(line, listed.peer_urls)) {
        return;
    }
    listed.peer_urls.clear();
    for (std::size_t index = 0; index < line.addresses.size(); ++index) {
        const endpoint at{line.addresses[index].host, line.addresses[index].quorum_port};
        listed.peer_urls.push_back(kept(
            named && index < named->peer_urls.size()
                ? named->peer_urls[index]
                : fmt::format("{}://{}", peer_scheme_, to_string(at))
        ));
    }
}

void member_list::correct_last(bytes name, const std::vector<bytes>& client_urls) {
    kv::member& own = members_.back();
    own.name = kept(std::move(name));
    own.client_urls.clear();
    for (const bytes& each : client_urls) {
        own.client_urls.push_back(kept(each));
    }
}

void member_list::keep_client_urls(bool are_encrypted) {
    for (kv::member& each : members_) {
        std::erase_if(each.client_urls, [&](const kv::text_view& listed) {
            const auto [url] = listed;
            return is_encrypted_url(url) != are_encrypted;
        });
    }
}

/// As in etcd, the members are in the order of their ids, if those are etcd's.
bytes member_list::encode() const {
    kv::member_list_response all{{}, members_};
    if (has_identities_) {
        std::ranges::sort(all.members, {}, &kv::member::id);
    }
    return kv::encode(all);
}

/// Without identities, the name in the answer tells the operator the number for `myid`.
bytes member_list::encode_addition(server_id added) {
    const auto found = std::ranges::find(ids_, added);
    if (found == ids_.end()) {
        return encode();
    }
    kv::member joining = members_[static_cast<std::size_t>(found - ids_.begin())];
    if (!has_identities_) {
        joining.name = kept(default_name_of(added));
    }
    return kv::encode(kv::member_add_response{{}, joining, members_});
}

} // namespace conclave::etcd
