/// Describes the members to etcd clients.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/zab/membership.hpp"

#include <deque>
#include <optional>
#include <vector>

namespace conclave::etcd {

/// The name of a member that has no other: "server.3".
[[nodiscard]] bytes default_name_of(server_id member);

/// The row that a member without an identity has after MemberAdd or MemberUpdate: the peer URLs as
/// they were given, and no name until it has started. Empty for other calls.
[[nodiscard]] bytes row_after_change(
    const kv::call& what, std::uint64_t number, server_id id, std::optional<kv::member> before
);

[[nodiscard]] inline bool is_encrypted_url(bytes_view url) {
    return url.starts_with("https://") || url.starts_with("unixs:");
}

/// Joins the lines of the membership with the rows that the members have published.
class member_list {
public:
    /// `peer_scheme` begins the peer URLs that no client has given: "http" or "https".
    member_list(std::uint64_t cluster, bytes_view peer_scheme)
        : cluster_(cluster), peer_scheme_(peer_scheme) {}

    /// The views of `published` must outlive this.
    void add(const zab::member& which, const std::optional<kv::member>& published);

    /// A server knows its own name and URLs before it has published them.
    void correct_last(bytes name, const std::vector<bytes>& client_urls);

    void keep_client_urls(bool are_encrypted);

    [[nodiscard]] bytes encode() const;
    [[nodiscard]] bytes encode_addition(server_id added);

private:
    [[nodiscard]] kv::text_view kept(bytes text) { return {texts_.emplace_back(std::move(text))}; }

    std::uint64_t cluster_;
    bytes_view peer_scheme_;
    bool has_identities_ = false;
    std::deque<bytes> texts_; ///< the messages hold views of them
    std::vector<kv::member> members_;
    std::vector<server_id> ids_; ///< of `members_`
};

} // namespace conclave::etcd
