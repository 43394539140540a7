/// Messages of etcd's service Auth.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

namespace conclave::kv {

enum class permission_type : std::int32_t { read, write, read_write };

constexpr auto names_of(permission_type /*of*/) {
    return std::array<bytes_view, 3>{"READ", "WRITE", "READWRITE"};
}

struct permission {
    permission_type type{};
    bytes_view key{};
    bytes_view range_end{};

    static void fields(auto& archive, auto& message) {
        archive(1, "permType", message.type);
        archive(2, "key", message.key);
        archive(3, "range_end", message.range_end);
    }
};

struct auth_status_response {
    std::optional<response_header> header{};
    bool enabled{};
    std::uint64_t revision{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "enabled", message.enabled);
        archive(3, "authRevision", message.revision);
    }
};

struct authenticate_request {
    text_view name{};
    text_view password{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "password", message.password);
    }
};

struct authenticate_response {
    std::optional<response_header> header{};
    text_view token{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "token", message.token);
    }
};

/// UserGet, UserDelete and RoleAdd.
struct name_request {
    text_view name{};

    static void fields(auto& archive, auto& message) { archive(1, "name", message.name); }
};

/// RoleGet and RoleDelete.
struct role_request {
    text_view role{};

    static void fields(auto& archive, auto& message) { archive(1, "role", message.role); }
};

struct user_options {
    bool no_password{};

    static void fields(auto& archive, auto& message) {
        archive(1, "no_password", message.no_password);
    }
};

/// A hashed password is the text of bcrypt in base64. Orders contain no other password.
struct user_add_request {
    text_view name{};
    text_view password{};
    std::optional<user_options> options{};
    text_view hashed_password{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "password", message.password);
        archive(3, "options", message.options);
        archive(4, "hashedPassword", message.hashed_password);
    }
};

struct password_change_request {
    text_view name{};
    text_view password{};
    text_view hashed_password{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "password", message.password);
        archive(3, "hashedPassword", message.hashed_password);
    }
};

struct user_grant_request {
    text_view user{};
    text_view role{};

    static void fields(auto& archive, auto& message) {
        archive(1, "user", message.user);
        archive(2, "role", message.role);
    }
};

struct user_revoke_request {
    text_view name{};
    text_view role{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "role", message.role);
    }
};

struct role_grant_request {
    text_view name{};
    std::optional<permission> perm{};

    static void fields(auto& archive, auto& message) {
        archive(1, "name", message.name);
        archive(2, "perm", message.perm);
    }
};

struct role_revoke_request {
    text_view role{};
    bytes_view key{};
    bytes_view range_end{};

    static void fields(auto& archive, auto& message) {
        archive(1, "role", message.role);
        archive(2, "key", message.key);
        archive(3, "range_end", message.range_end);
    }
};

struct users_response {
    std::optional<response_header> header{};
    std::vector<text_view> users{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "users", message.users);
    }
};

/// UserGet and RoleList.
struct roles_response {
    std::optional<response_header> header{};
    std::vector<text_view> roles{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "roles", message.roles);
    }
};

struct role_get_response {
    std::optional<response_header> header{};
    std::vector<permission> perm{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "perm", message.perm);
    }
};

} // namespace conclave::kv
