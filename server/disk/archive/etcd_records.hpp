/// The messages in the rows of etcd's database (docs/formats/etcd-snapshot.md).
#pragma once

#include "server/core/etcd/kv/messages/auth_messages.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::archive {

struct stored_lease {
    std::int64_t id{};
    std::int64_t ttl{};

    static void fields(auto& archive, auto& message) {
        archive(1, "ID", message.id);
        archive(2, "TTL", message.ttl);
    }
};

struct stored_user {
    kv::text_view name;
    bytes_view password_hash;
    std::vector<kv::text_view> roles;
    std::optional<kv::user_options> options;

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "password", message.password_hash);
        archive(3, "roles", message.roles);
        archive(4, "options", message.options);
    }
};

struct stored_role {
    kv::text_view name;
    std::vector<kv::permission> permissions;

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "keyPermission", message.permissions);
    }
};

} // namespace conclave::archive
