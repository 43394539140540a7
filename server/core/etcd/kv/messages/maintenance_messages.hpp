/// Messages of the calls by which operators verify, back up and change a cluster.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"

namespace conclave::kv {

struct hash_request {
    std::int64_t revision{};

    static void fields(auto& archive, auto& message) { archive(1, "revision", message.revision); }
};

/// The answer to HashKV. That to Hash has the first two fields.
struct hash_response {
    std::optional<response_header> header{};
    std::uint32_t hash{};
    std::int64_t compact_revision{};
    std::int64_t hash_revision{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "hash", message.hash);
        archive(3, "compact_revision", message.compact_revision);
        archive(4, "hash_revision", message.hash_revision);
    }
};

struct snapshot_response {
    std::optional<response_header> header{};
    std::uint64_t remaining_bytes{};
    bytes_view blob{};
    text_view version{}; ///< of the storage in the file

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "remaining_bytes", message.remaining_bytes);
        archive(3, "blob", message.blob);
        archive(4, "version", message.version);
    }
};

struct move_leader_request {
    std::uint64_t target_id{};

    static void fields(auto& archive, auto& message) { archive(1, "targetID", message.target_id); }
};

enum class downgrade_action : std::int32_t { validate, enable, cancel };

constexpr auto names_of(downgrade_action /*of*/) {
    return std::array<bytes_view, 3>{"VALIDATE", "ENABLE", "CANCEL"};
}

struct downgrade_request {
    downgrade_action action{};
    text_view version{};

    static void fields(auto& archive, auto& message) {
        archive(1, "action", message.action);
        archive(2, "version", message.version);
    }
};

struct member_add_request {
    std::vector<text_view> peer_urls{};
    bool is_learner{};

    static void fields(auto& archive, auto& message) {
        archive(1, "peerURLs", message.peer_urls);
        archive(2, "isLearner", message.is_learner);
    }
};

struct member_add_response {
    std::optional<response_header> header{};
    std::optional<member> added{};
    std::vector<member> members{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "member", message.added);
        archive(3, "members", message.members);
    }
};

/// MemberUpdate; MemberRemove and MemberPromote have only the id. A list of members answers them.
struct member_request {
    std::uint64_t id{};
    std::vector<text_view> peer_urls{};

    static void fields(auto& archive, auto& message) {
        archive(1, "ID", message.id);
        archive(2, "peerURLs", message.peer_urls);
    }
};

} // namespace conclave::kv
