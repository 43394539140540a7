/// The calls that a mirror or a takeover makes to a running etcd.
#pragma once

#include "server/tools/from_etcd/grpc_call.hpp"
#include "server/tools/from_etcd/key_copy.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/member_history.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace conclave::migration {

struct source_settings {
    std::vector<std::string> urls; ///< of members of one cluster; at least one
    remote::tls_files tls;
    std::string user; ///< empty: none, or the common name of the certificate
    std::string password;
    bool shares_disk = false; ///< with etcd, so a download must leave some space
};

/// Describes the state that one member has applied, which may be old.
struct member_status {
    std::uint64_t member_id{};
    std::uint64_t term{};
    std::uint64_t applied_index{};
    std::set<std::uint64_t> alarms{}; ///< the ids in whose names they are raised
    std::int64_t file_size{};         ///< of the database, and so of a snapshot
    std::int64_t used_size{};         ///< the part of it that is not free

    /// The index of Conclave is a zxid, which has the term in its upper half.
    [[nodiscard]] bool is_of_conclave() const { return term != 0 && applied_index >> 32U == term; }
};

struct listed_member : etcd_member {
    std::vector<std::string> client_urls;
};

/// Talks to one member at a time. Every function may throw `call_failure`.
class etcd_source {
public:
    explicit etcd_source(source_settings settings);

    /// Logs in at the present member, or else at the next one that answers.
    /// @throws refusal if that belongs to another cluster than the first one did
    void connect();

    [[nodiscard]] const std::string& url() const { return target_.url; }

    /// The revision that includes every acknowledged write.
    [[nodiscard]] std::int64_t revision();

    [[nodiscard]] std::int64_t key_count(std::int64_t at_revision);

    /// The oldest revision from `low` to `high` that is not compacted; `high` if all are.
    [[nodiscard]] std::int64_t oldest_revision(std::int64_t low, std::int64_t high);

    /// Counts the changes of users and roles. Returns nothing for etcd 3.4, which lacks the call.
    [[nodiscard]] std::optional<std::uint64_t> auth_revision();

    [[nodiscard]] std::vector<std::int64_t> lease_ids();

    /// The leases that exist now. Only those that are not `known` take a call each.
    [[nodiscard]] lease_times leases(const lease_times& known);

    /// Fetches a snapshot, and calls `meanwhile` after each part. The file is created at `path` and
    /// unlinked at once, so its space is freed however this process ends.
    /// @throws refusal if the disk is too full
    [[nodiscard]] mapped_file
    download(const std::filesystem::path& path, function_ref<void()> meanwhile);

    /// Returns true if etcd answers this read, such as "Cluster/MemberList", for an invalid token.
    [[nodiscard]] bool ignores_login_for(const char* method) const;

    /// Watches all keys.
    [[nodiscard]] std::unique_ptr<grpc_call> watch(std::int64_t from_revision) const;

    /// Raises or ends the alarm CORRUPT in the name of any id. Unlike NOSPACE, it also stops
    /// deletions and the expiry of leases.
    void set_alarm(std::uint64_t id, bool is_raised);

    /// No member raises an alarm in the name of the cluster, so ending this one ends no other.
    void stop_writes() { set_alarm(cluster_id(), true); }

    void resume_writes() { set_alarm(cluster_id(), false); }

    /// Precondition: `connect` has succeeded.
    [[nodiscard]] std::uint64_t cluster_id() const { return first_header_.value().cluster_id; }

    /// Both have all acknowledged changes only after a call of `revision`.
    [[nodiscard]] member_status status();
    [[nodiscard]] std::vector<listed_member> members();

    [[nodiscard]] bool has_lease(std::int64_t id);

    /// @return false if the lease does not exist
    [[nodiscard]] bool renew_lease(std::int64_t id);

    /// Renews the lease, or grants it.
    void hold_lease(std::int64_t id, std::chrono::seconds ttl);

    /// Revokes the lease if it exists.
    void end_lease(std::int64_t id);

private:
    void log_in();
    void check_cluster();
    [[nodiscard]] bool is_compacted(std::int64_t revision);

    /// Views in the answer are valid until the next call.
    template <class Response, class Request>
    Response call(const char* method, const Request& request);

    source_settings settings_;
    std::size_t member_index_ = 0;
    grpc_target target_;
    std::optional<kv::response_header> first_header_;
    std::unique_ptr<grpc_call> last_call_; ///< its connection saves the next call a handshake
    bytes answer_;
};

} // namespace conclave::migration
