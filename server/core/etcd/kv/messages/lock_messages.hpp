/// Messages of etcd's services Lock and Election.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

namespace conclave::kv {

struct lock_request {
    bytes_view name{};
    std::int64_t lease{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "lease", message.lease);
    }
};

struct lock_response {
    std::optional<response_header> header{};
    bytes_view key{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "key", message.key);
    }
};

struct unlock_request {
    bytes_view key{};

    static void fields(auto& archive, auto& message) { archive(1, "key", message.key); }
};

/// Proves that a candidate was elected. `rev` is the create revision of its key.
struct leader_key {
    bytes_view name{};
    bytes_view key{};
    std::int64_t rev{};
    std::int64_t lease{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "key", message.key);
        archive(3, "rev", message.rev);
        archive(4, "lease", message.lease);
    }
};

struct campaign_request {
    bytes_view name{};
    std::int64_t lease{};
    bytes_view value{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "lease", message.lease);
        archive(3, "value", message.value);
    }
};

struct campaign_response {
    std::optional<response_header> header{};
    std::optional<leader_key> leader{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "leader", message.leader);
    }
};

/// Proclaim, and Resign, which has no value.
struct proclaim_request {
    std::optional<leader_key> leader{};
    bytes_view value{};

    static void fields(auto& archive, auto& message) {
        archive(1, "leader", message.leader);
        archive(2, "value", message.value);
    }
};

/// Leader and Observe. The requests of Lock and Campaign begin with the same field.
struct leader_request {
    bytes_view name{};

    static void fields(auto& archive, auto& message) { archive(1, "name", message.name); }
};

struct leader_response {
    std::optional<response_header> header{};
    std::optional<key_value> kv{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "kv", message.kv);
    }
};

/// The keys of all who hold or wait for a lock, or campaign in an election, are in this range.
struct lock_range {
    explicit lock_range(bytes_view name) : prefix(bytes{name} + '/'), end(bytes{name} + '0') {}

    bytes prefix;
    bytes end;
};

} // namespace conclave::kv
