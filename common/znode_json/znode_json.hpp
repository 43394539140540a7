/// Writes znodes as JSON, for the admin API, the shell and files of subtrees.
#pragma once

#include <conclave/extensions.hpp>
#include <conclave/protocol.hpp>

#include <nlohmann/json_fwd.hpp>

#include <iosfwd>
#include <optional>

namespace conclave {

[[nodiscard]] nlohmann::ordered_json stat_json(const stat& of);

/// Returns {"encoding": "utf-8" or "base64", "value": text}, or null for null data.
[[nodiscard]] nlohmann::ordered_json
data_json(std::optional<bytes_view> data, bool prefers_base64 = false);

/// Returns {"scheme": ..., "id": ..., "permissions": "cdrwa"}.
[[nodiscard]] nlohmann::ordered_json
acl_entry_json(bytes_view scheme, bytes_view id, std::int32_t permissions);

/// Returns "persistent", "ephemeral", "container" or "ttl".
[[nodiscard]] bytes_view mode_name(create_mode mode);

/// Adds the members "mode", "ttl_ms" (only for the mode "ttl") and "next_sequence" to a node.
void add_metadata(
    nlohmann::ordered_json& to, const lifetime& life, std::optional<std::uint32_t> next_sequence
);

/// Writes the file of `conclave export` and `conclaved restore --subtree`, one node per line.
class subtree_file_writer {
public:
    static constexpr bytes_view format_name = "conclave-subtree";
    static constexpr int format_version = 1;

    /// @param root  where the nodes come from, for people
    subtree_file_writer(std::ostream& to, bytes_view root);

    /// @param path  relative to the root
    void
    add(bytes_view path,
        const lifetime& life,
        std::optional<std::uint32_t> next_sequence,
        const nlohmann::ordered_json& acl,
        std::optional<bytes_view> data);

    void finish();

private:
    std::ostream& to_;
    bool is_first_ = true;
};

} // namespace conclave
