/// Messages that several of etcd's services share.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

#include <array>

namespace conclave::kv {

/// In front of every answer. In those of operations in a Txn only the revision is set.
struct response_header {
    std::uint64_t cluster_id{};
    std::uint64_t member_id{};
    std::int64_t revision{};
    std::uint64_t raft_term{};

    static void fields(auto& archive, auto& message) {
        archive(1, "cluster_id", message.cluster_id);
        archive(2, "member_id", message.member_id);
        archive(3, "revision", message.revision);
        archive(4, "raft_term", message.raft_term);
    }

    friend bool operator==(const response_header&, const response_header&) = default;
};

/// The number of the header in every answer.
inline constexpr std::uint32_t header_field = 1;

/// An answer that has no other field.
struct header_response {
    std::optional<response_header> header{};

    static void fields(auto& archive, auto& message) { archive(1, "header", message.header); }

    friend bool operator==(const header_response&, const header_response&) = default;
};

struct empty_request {
    static void fields(auto& /*archive*/, auto& /*message*/) {}

    friend bool operator==(const empty_request&, const empty_request&) = default;
};

struct key_value {
    bytes_view key{};
    std::int64_t create_revision{};
    std::int64_t mod_revision{};
    std::int64_t version{};
    bytes_view value{};
    std::int64_t lease{};

    static void fields(auto& archive, auto& message) {
        archive(1, "key", message.key);
        archive(2, "create_revision", message.create_revision);
        archive(3, "mod_revision", message.mod_revision);
        archive(4, "version", message.version);
        archive(5, "value", message.value);
        archive(6, "lease", message.lease);
    }

    friend bool operator==(const key_value&, const key_value&) = default;
};

enum class event_type : std::int32_t { put, deletion };

/// The names of an enumeration's values in JSON, from 0 on.
constexpr auto names_of(event_type /*of*/) {
    return std::array<bytes_view, 2>{"PUT", "DELETE"};
}

struct event {
    event_type type{};
    std::optional<key_value> kv{};
    std::optional<key_value> prev_kv{};

    static void fields(auto& archive, auto& message) {
        archive(1, "type", message.type);
        archive(2, "kv", message.kv);
        archive(3, "prev_kv", message.prev_kv);
    }

    friend bool operator==(const event&, const event&) = default;
};

} // namespace conclave::kv
