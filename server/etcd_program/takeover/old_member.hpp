/// The member of etcd on this machine: its process, its ports and its files.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_etcd/member_directory.hpp"

#include <conclave/result.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace conclave::as_etcd {

inline constexpr std::string_view log_without_fence = "etcd's log lacks the alarm of the switch";

/// Names a change in the log that a copy lacks although etcd was fenced; else `log_without_fence`,
/// or nothing.
[[nodiscard]] std::string change_despite_fence(const migration::etcd_log& log, std::uint64_t after);

class old_member {
public:
    /// `configured` has the directories of the flags.
    explicit old_member(const configuration::settings& configured);

    [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }

    [[nodiscard]] const std::filesystem::path& log_directory() const { return log_directory_; }

    /// Says why `stop` could not work, or these flags do not replace it; otherwise empty.
    [[nodiscard]] std::string objection(const given_flags& flags) const;

    /// Freezes etcd, and kills it if its log has nothing that the copy lacks. Otherwise etcd
    /// continues.
    /// @param proof  null: other members have given the proof
    /// @return its ports and the lock of its database, which keep a restarted etcd out; or the
    /// reason
    [[nodiscard]] result<std::vector<fence::descriptor>, std::string>
    stop(migration::log_tail* proof) const;

private:
    [[nodiscard]] std::vector<fence::descriptor> try_to_occupy() const;

    std::filesystem::path folder_;
    std::filesystem::path log_directory_;
    std::vector<endpoint> ports_;
};

} // namespace conclave::as_etcd
