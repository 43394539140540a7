/// Messages of etcd's service Lease.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

namespace conclave::kv {

struct lease_grant_request {
    std::int64_t ttl{};
    std::int64_t id{};

    static void fields(auto& archive, auto& message) {
        archive(1, "TTL", message.ttl);
        archive(2, "ID", message.id);
    }
};

struct lease_grant_response {
    std::optional<response_header> header{};
    std::int64_t id{};
    std::int64_t ttl{};
    text_view error{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "ID", message.id);
        archive(3, "TTL", message.ttl);
        archive(4, "error", message.error);
    }
};

/// LeaseRevoke and LeaseKeepAlive.
struct lease_request {
    std::int64_t id{};

    static void fields(auto& archive, auto& message) { archive(1, "ID", message.id); }
};

struct lease_keep_alive_response {
    std::optional<response_header> header{};
    std::int64_t id{};
    std::int64_t ttl{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "ID", message.id);
        archive(3, "TTL", message.ttl);
    }
};

struct lease_time_to_live_request {
    std::int64_t id{};
    bool keys{};

    static void fields(auto& archive, auto& message) {
        archive(1, "ID", message.id);
        archive(2, "keys", message.keys);
    }
};

struct lease_time_to_live_response {
    std::optional<response_header> header{};
    std::int64_t id{};
    std::int64_t ttl{};
    std::int64_t granted_ttl{};
    std::vector<bytes_view> keys{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "ID", message.id);
        archive(3, "TTL", message.ttl);
        archive(4, "grantedTTL", message.granted_ttl);
        archive(5, "keys", message.keys);
    }
};

struct lease_status {
    std::int64_t id{};

    static void fields(auto& archive, auto& message) { archive(1, "ID", message.id); }
};

struct lease_leases_response {
    std::optional<response_header> header{};
    std::vector<lease_status> leases{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "leases", message.leases);
    }
};

} // namespace conclave::kv
