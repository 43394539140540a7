/// Messages of etcd's services Cluster and Maintenance.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

namespace conclave::kv {

struct member {
    std::uint64_t id{};
    text_view name{};
    std::vector<text_view> peer_urls{};
    std::vector<text_view> client_urls{};
    bool is_learner{};

    static void fields(auto& archive, auto& message) {
        archive(1, "ID", message.id);
        archive(2, "name", message.name);
        archive(3, "peerURLs", message.peer_urls);
        archive(4, "clientURLs", message.client_urls);
        archive(5, "isLearner", message.is_learner);
    }

    friend bool operator==(const member&, const member&) = default;
};

struct member_list_request {
    bool linearizable{};

    static void fields(auto& archive, auto& message) {
        archive(1, "linearizable", message.linearizable);
    }
};

struct member_list_response {
    std::optional<response_header> header{};
    std::vector<member> members{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "members", message.members);
    }
};

/// Returns "3.7.0" for "3.7.4". etcd gives its cluster and its storage such a version.
[[nodiscard]] inline bytes first_of_series(bytes_view version) {
    return bytes{version.substr(0, version.rfind('.'))} + ".0";
}

struct downgrade_state {
    bool enabled{};
    text_view target_version{};

    static void fields(auto& archive, auto& message) {
        archive(1, "enabled", message.enabled);
        archive(2, "targetVersion", message.target_version);
    }
};

struct status_response {
    std::optional<response_header> header{};
    text_view version{};
    std::int64_t db_size{};
    std::uint64_t leader{};
    std::uint64_t raft_index{};
    std::uint64_t raft_term{};
    std::uint64_t raft_applied_index{};
    std::vector<text_view> errors{};
    std::int64_t db_size_in_use{};
    bool is_learner{};
    text_view storage_version{};
    std::int64_t db_size_quota{};
    std::optional<downgrade_state> downgrade_info{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "version", message.version);
        archive(3, "dbSize", message.db_size);
        archive(4, "leader", message.leader);
        archive(5, "raftIndex", message.raft_index);
        archive(6, "raftTerm", message.raft_term);
        archive(7, "raftAppliedIndex", message.raft_applied_index);
        archive(8, "errors", message.errors);
        archive(9, "dbSizeInUse", message.db_size_in_use);
        archive(10, "isLearner", message.is_learner);
        archive(11, "storageVersion", message.storage_version);
        archive(12, "dbSizeQuota", message.db_size_quota);
        archive(13, "downgradeInfo", message.downgrade_info);
    }
};

enum class alarm_action : std::int32_t { get, activate, deactivate };

constexpr auto names_of(alarm_action /*of*/) {
    return std::array<bytes_view, 3>{"GET", "ACTIVATE", "DEACTIVATE"};
}

enum class alarm_type : std::int32_t { none, no_space, corrupt };

constexpr auto names_of(alarm_type /*of*/) {
    return std::array<bytes_view, 3>{"NONE", "NOSPACE", "CORRUPT"};
}

struct alarm_request {
    alarm_action action{};
    std::uint64_t member_id{};
    alarm_type alarm{};

    static void fields(auto& archive, auto& message) {
        archive(1, "action", message.action);
        archive(2, "memberID", message.member_id);
        archive(3, "alarm", message.alarm);
    }
};

struct alarm_member {
    std::uint64_t member_id{};
    alarm_type alarm{};

    static void fields(auto& archive, auto& message) {
        archive(1, "memberID", message.member_id);
        archive(2, "alarm", message.alarm);
    }

    friend bool operator==(const alarm_member&, const alarm_member&) = default;
};

struct alarm_response {
    std::optional<response_header> header{};
    std::vector<alarm_member> alarms{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "alarms", message.alarms);
    }
};

/// The answer to an Alarm call of the server's own health check. It never reaches a client.
struct probe_response {
    std::vector<alarm_member> alarms{}; ///< without the alarm about `has_damage`
    text_view obstacle{};               ///< why the server is out of service, such as "witness"
    bool has_damage{};                  ///< in the only copy of the data, which is still served

    static void fields(auto& archive, auto& message) {
        archive(2, "alarms", message.alarms);
        archive(3, "obstacle", message.obstacle);
        archive(4, "hasDamage", message.has_damage);
    }
};

} // namespace conclave::kv
