/// The operations of a multi, with the paths that the server knows.
#pragma once

#include "client/shell/subtree_contents.hpp"

#include <conclave/extensions.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace conclave::shell {

struct write_step {
    opcode type{};
    std::string path;
    bytes record;
    /// The next step belongs into the same transaction. Between the two, a server might reap an
    /// empty container, or show new data under an old ACL.
    bool binds_next = false;

    /// Bytes in a multi.
    [[nodiscard]] std::size_t size() const;
};

/// Bytes of a multi request without its operations.
inline constexpr std::size_t multi_overhead = 17;

/// No znode has this version, so a step with it is checked, but never applied.
inline constexpr std::int32_t impossible_version = -2;

[[nodiscard]] write_step create_step(const std::string& path, const node_contents& contents);
[[nodiscard]] write_step
set_data_step(const std::string& path, const node_contents& contents, std::int32_t version = -1);
[[nodiscard]] write_step
set_acl_step(const std::string& path, const client::acl& entries, std::int32_t version = -1);
[[nodiscard]] write_step delete_step(const std::string& path, std::int32_t version = -1);
[[nodiscard]] write_step check_step(const check_request& wanted);

// These need the extensions.

/// Unlike `create_step`, it does not advance the counter of the parent.
[[nodiscard]] write_step create_copy_step(const std::string& path, const node_contents& contents);
[[nodiscard]] write_step check_step(const check_node_request& wanted);
[[nodiscard]] write_step metadata_step(
    const std::string& path,
    std::optional<std::uint32_t> next_sequence,
    const std::optional<node_mode>& mode
);

} // namespace conclave::shell
