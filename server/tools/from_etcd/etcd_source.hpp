/// The calls that a mirror makes to a running etcd.
#pragma once

#include "server/tools/from_etcd/grpc_call.hpp"
#include "server/tools/from_etcd/key_copy.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace conclave::migration {

struct source_settings {
    std::vector<std::string> urls; ///< of members of one cluster; at least one
    remote::tls_files tls;
    std::string user; ///< empty: none, or the common name of the certificate
    std::string password;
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

    /// The leases that exist now. Only those that are not `known` take a call each.
    [[nodiscard]] lease_times leases(const lease_times& known);

    /// Writes a snapshot to a file, and calls `meanwhile` after each part.
    void download(const std::filesystem::path& to, function_ref<void()> meanwhile);

    /// Watches all keys.
    [[nodiscard]] std::unique_ptr<grpc_call> watch(std::int64_t from_revision) const;

    /// Raises the alarm CORRUPT. Unlike NOSPACE, it also stops deletions and the expiry of leases.
    void stop_writes() { set_alarm(kv::alarm_action::activate); }

    void resume_writes() { set_alarm(kv::alarm_action::deactivate); }

private:
    void log_in();
    void check_cluster();
    void set_alarm(kv::alarm_action action);
    [[nodiscard]] bool is_compacted(std::int64_t revision);

    /// Views in the answer are valid until the next call.
    template <class Response, class Request>
    Response call(const char* method, const Request& request);

    source_settings settings_;
    std::size_t member_index_ = 0;
    grpc_target target_;
    std::optional<kv::response_header> first_header_;
    bytes answer_;
};

} // namespace conclave::migration
