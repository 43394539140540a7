/// The records of the requests that Conclave adds to ZooKeeper's protocol, so that a client can
/// copy a znode with all its state (docs/formats/extensions.md).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "conclave/protocol.hpp"

namespace conclave {

/// getData of this invalid path succeeds at a server that has the extensions, and fails with NoNode
/// at any other. An unknown opcode would cost the client its connection instead.
inline constexpr bytes_view extensions_path = "conclave:extensions";

/// The state that decides when a znode is deleted. Sequential modes only affect its name.
struct lifetime {
    create_mode mode = create_mode::persistent; ///< or ephemeral, container, persistent_ttl
    std::int64_t ttl_ms{};                      ///< 0 in the other modes

    static void fields(auto& archive, auto& record) {
        auto number = static_cast<std::int32_t>(record.mode);
        archive(number, record.ttl_ms);
        if constexpr (!std::is_const_v<std::remove_reference_t<decltype(record)>>) {
            record.mode = static_cast<create_mode>(number);
        }
    }

    friend bool operator==(const lifetime&, const lifetime&) = default;
};

struct get_node_request {
    bytes_view path;
    bool wants_data{};

    static void fields(auto& archive, auto& record) { archive(record.path, record.wants_data); }
};

/// All the state of a znode at one zxid.
struct get_node_response {
    std::vector<acl_record> acl;
    std::optional<bytes_view> data;
    stat about;
    lifetime life;
    std::uint32_t next_sequence{}; ///< the number of the next sequential child

    static void fields(auto& archive, auto& record) {
        archive(record.acl, record.data, record.about, record.life, record.next_sequence);
    }
};

/// The room that is left under an enforced quota.
struct quota_room {
    bytes prefix;
    std::int64_t count{};
    std::int64_t size{}; ///< bytes

    static void fields(auto& archive, auto& record) {
        archive(record.prefix, record.count, record.size);
    }
};

/// The limits on writes in a subtree, apart from ACLs. The request is a `path_request`.
struct get_limits_response {
    std::int64_t request_size_max{};
    bool is_upgraded{}; ///< all members have the extensions, so a multi may contain them
    std::vector<quota_room> quotas;

    static void fields(auto& archive, auto& record) {
        archive(record.request_size_max, record.is_upgraded, record.quotas);
    }
};

/// In a multi: fails with BadVersion unless the znode is still the one that the client has read.
/// Unlike a version alone, the czxid shows that a znode was deleted and created again.
struct check_node_request {
    bytes_view path;
    zxid czxid;
    std::int32_t version = -1; ///< -1 matches any value, also in the following fields
    std::int32_t aversion = -1;
    std::int64_t next_sequence = -1;

    static void fields(auto& archive, auto& record) {
        archive(record.path, record.czxid, record.version, record.aversion, record.next_sequence);
    }
};

/// In a multi: sets the state of a znode that ZooKeeper's requests cannot set.
struct set_metadata_request {
    /// The bits of `parts`. A server refuses the others, which are for later fields.
    static constexpr std::int32_t has_sequence = 1;
    static constexpr std::int32_t has_lifetime = 2;

    bytes_view path;
    std::int32_t parts{};
    std::uint32_t next_sequence{}; ///< ignored if the counter is higher already
    lifetime life;

    static void fields(auto& archive, auto& record) {
        archive(record.path, record.parts, record.next_sequence, record.life);
    }
};

} // namespace conclave
