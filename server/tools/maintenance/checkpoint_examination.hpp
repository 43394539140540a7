/// Verifies a checkpoint, and reports what it contains.
#pragma once

#include <conclave/jute.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <filesystem>
#include <string>

namespace conclave::maintenance {

/// The keys of etcd clients.
struct key_facts {
    std::int64_t revision{}; ///< 0 if no etcd client has ever written
    std::int64_t compacted_revision{};
    std::int64_t key_count{};
    std::int64_t size_bytes{}; ///< of all keys and their values
    std::int64_t lease_count{};
    std::int64_t change_count{}; ///< in their history

    [[nodiscard]] bool exist() const { return revision != 0; }

    static void fields(auto& archive, auto& record) {
        archive(
            record.revision,
            record.compacted_revision,
            record.key_count,
            record.size_bytes,
            record.lease_count,
            record.change_count
        );
    }
};

struct checkpoint_facts {
    std::int64_t size_bytes{};
    bytes
        history_row; ///< `replica::history_row`, encoded; empty in one that nothing was applied to
    std::int64_t node_count{};
    std::int64_t data_size_bytes{};
    std::int64_t session_count{};
    std::int64_t ephemeral_count{};
    key_facts keys;
    std::uint64_t digest_high{}; ///< of the whole state
    std::uint64_t digest_low{};
    bytes damage;        ///< a sentence; empty if all is whole
    bytes later_version; ///< a sentence if a later version wrote it, and nothing was looked at

    static void fields(auto& archive, auto& record) {
        archive(
            record.size_bytes,
            record.history_row,
            record.node_count,
            record.data_size_bytes,
            record.session_count,
            record.ephemeral_count,
            record.keys,
            record.digest_high,
            record.digest_low,
            record.damage,
            record.later_version
        );
    }
};

struct examination_failure {
    std::string text;
    bool is_damage = false; ///< false: a limit, a permission or a signal has prevented the check
};

/// Verifies all pages, and then the rows (`core::check_state`). Runs in a child process, so that
/// rows without checksums cannot crash its caller.
/// @return an error if the checkpoint cannot be opened, or the check did not finish
[[nodiscard]] result<checkpoint_facts, examination_failure>
examine_checkpoint(const std::filesystem::path& directory);

} // namespace conclave::maintenance
