/// The records of the client protocol (zookeeper-protocol 2 to 4 and 8). Their strings are views
/// into the frame that they were decoded from, so a record must not outlive that frame.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "conclave/errc.hpp"
#include "conclave/jute.hpp"
#include "conclave/types.hpp"

namespace conclave {

/// The request types (zookeeper-protocol 4.2).
enum class opcode : std::int32_t {
    create_session = -10,
    close_session = -11,
    error = -1,
    notification = 0,
    create = 1,
    remove = 2, ///< "delete"
    exists = 3,
    get_data = 4,
    set_data = 5,
    get_acl = 6,
    set_acl = 7,
    get_children = 8,
    sync = 9,
    ping = 11,
    get_children2 = 12,
    check = 13,
    multi = 14,
    create2 = 15,
    reconfig = 16,
    check_watches = 17,
    remove_watches = 18,
    create_container = 19,
    delete_container = 20,
    create_ttl = 21,
    multi_read = 22,
    auth = 100,
    set_watches = 101,
    sasl = 102,
    get_ephemerals = 103,
    get_all_children_number = 104,
    set_watches2 = 105,
    add_watch = 106,
    who_am_i = 107,

    // Conclave's own (extensions.hpp). The last four are valid only in a multi.
    get_node = -101,
    get_limits = -102,
    check_node = -103,
    set_metadata = -104,
    multi_set_acl = -105,
    create_copy = -106,
};

/// Reserved xids (zookeeper-protocol 3.1).
inline constexpr xid notification_xid{-1};
inline constexpr xid ping_xid{-2};
inline constexpr xid auth_xid{-4};
inline constexpr xid set_watches_xid{-8};

/// The type of a node, as sent in the `flags` of the create requests.
enum class create_mode : std::int32_t {
    persistent = 0,
    ephemeral = 1,
    persistent_sequential = 2,
    ephemeral_sequential = 3,
    container = 4,
    persistent_ttl = 5,
    persistent_sequential_ttl = 6,
};

/// The permission bits of an ACL entry.
namespace permission {
inline constexpr std::int32_t read = 1;
inline constexpr std::int32_t write = 2;
inline constexpr std::int32_t create = 4;
inline constexpr std::int32_t remove = 8;
inline constexpr std::int32_t admin = 16;
inline constexpr std::int32_t all = 31;
} // namespace permission

/// The size of a session password. It is fixed, because the C client always reads this many bytes.
inline constexpr std::size_t session_password_size = 16;

/// The longest time to live of a TTL node, in milliseconds.
inline constexpr std::int64_t ttl_max_ms = (std::int64_t{1} << 40) - 1;

struct connect_request {
    std::int32_t protocol_version{};
    zxid last_zxid_seen;
    std::int32_t timeout_ms{};
    session_id session;
    std::optional<bytes_view> password;
    std::optional<bool> read_only; ///< old clients omit it, and so does their reply

    static void fields(auto& archive, auto& record) {
        archive(
            record.protocol_version,
            record.last_zxid_seen,
            record.timeout_ms,
            record.session,
            record.password
        );
    }
};

struct connect_response {
    std::int32_t timeout_ms{};
    session_id session;
    bytes_view password;
    std::optional<bool> read_only;
};

/// Decodes the handshake of a client.
/// @return  nothing if the frame is too short; bytes after `readOnly` are ignored
[[nodiscard]] std::optional<connect_request> decode_connect_request(bytes_view frame);

/// Appends the reply as a complete frame. Its protocolVersion is always 0.
void append_connect_response(bytes& out, const connect_response& response);

struct request_header {
    xid id;
    opcode type{};

    static void fields(auto& archive, auto& record) {
        auto type = static_cast<std::int32_t>(record.type);
        archive(record.id, type);
        if constexpr (!std::is_const_v<std::remove_reference_t<decltype(record)>>) {
            record.type = static_cast<opcode>(type);
        }
    }
};

struct reply_header {
    xid id;
    zxid at;
    errc error{};

    static void fields(auto& archive, auto& record) {
        auto error = static_cast<std::int32_t>(record.error);
        archive(record.id, record.at, error);
        if constexpr (!std::is_const_v<std::remove_reference_t<decltype(record)>>) {
            record.error = static_cast<errc>(error);
        }
    }
};

/// The metadata of a znode as the protocol sends it (zookeeper-protocol 6). `cversion` counts the
/// creations and deletions of children.
struct stat {
    zxid czxid;
    zxid mzxid;
    std::int64_t ctime_ms{};
    std::int64_t mtime_ms{};
    std::int32_t version{};
    std::int32_t cversion{};
    std::int32_t aversion{};
    session_id ephemeral_owner;
    std::int32_t data_length{};
    std::int32_t num_children{};
    zxid pzxid;

    static void fields(auto& archive, auto& record) {
        archive(
            record.czxid,
            record.mzxid,
            record.ctime_ms,
            record.mtime_ms,
            record.version,
            record.cversion,
            record.aversion,
            record.ephemeral_owner,
            record.data_length,
            record.num_children,
            record.pzxid
        );
    }

    friend bool operator==(const stat&, const stat&) = default;
};

/// An ACL entry as the protocol sends it. The decoder accepts a null scheme or id; the validation
/// rejects them.
struct acl_record {
    std::int32_t permissions{};
    std::optional<bytes_view> scheme;
    std::optional<bytes_view> id;

    static void fields(auto& archive, auto& record) {
        archive(record.permissions, record.scheme, record.id);
    }
};

struct create_request { // create, create2, createContainer
    bytes_view path;
    std::optional<bytes_view> data;
    std::vector<acl_record> acl;
    std::int32_t flags{};

    static void fields(auto& archive, auto& record) {
        archive(record.path, record.data, record.acl, record.flags);
    }
};

struct create_ttl_request {
    bytes_view path;
    std::optional<bytes_view> data;
    std::vector<acl_record> acl;
    std::int32_t flags{};
    std::int64_t ttl_ms{};

    static void fields(auto& archive, auto& record) {
        archive(record.path, record.data, record.acl, record.flags, record.ttl_ms);
    }
};

struct delete_request {
    bytes_view path;
    std::int32_t version{};

    static void fields(auto& archive, auto& record) { archive(record.path, record.version); }
};

struct set_data_request {
    bytes_view path;
    std::optional<bytes_view> data;
    std::int32_t version{};

    static void fields(auto& archive, auto& record) {
        jute::null_as_empty(archive, record.path);
        archive(record.data, record.version);
    }
};

struct set_acl_request {
    bytes_view path;
    std::vector<acl_record> acl;
    std::int32_t version{};

    static void fields(auto& archive, auto& record) {
        jute::null_as_empty(archive, record.path);
        archive(record.acl, record.version);
    }
};

struct check_request {
    bytes_view path;
    std::int32_t version{};

    static void fields(auto& archive, auto& record) { archive(record.path, record.version); }
};

/// The request of exists, getData, getChildren and getChildren2.
struct read_request {
    bytes_view path;
    bool watch{};

    static void fields(auto& archive, auto& record) { archive(record.path, record.watch); }
};

/// The request of getACL and getAllChildrenNumber. The path must not be null.
struct path_request {
    bytes_view path;

    static void fields(auto& archive, auto& record) { archive(record.path); }
};

/// The request of sync and getEphemerals. The path may be null.
struct optional_path_request {
    std::optional<bytes_view> path;

    static void fields(auto& archive, auto& record) { archive(record.path); }
};

struct reconfig_request {
    std::optional<bytes_view> joining;
    std::optional<bytes_view> leaving;
    std::optional<bytes_view> new_members;
    std::int64_t current_config{};

    static void fields(auto& archive, auto& record) {
        archive(record.joining, record.leaving, record.new_members, record.current_config);
    }
};

/// The request of checkWatches and removeWatches, where `kind` is the watcher type, and of
/// addWatch, where it is the mode.
struct watch_request {
    std::optional<bytes_view> path; ///< ZooKeeper accepts null, except in checkWatches
    std::int32_t kind{};

    static void fields(auto& archive, auto& record) { archive(record.path, record.kind); }
};

/// The request of setWatches, and of setWatches2, which also sends `persistent` and `recursive`.
struct set_watches_request {
    zxid relative_zxid;
    std::vector<bytes_view> data;
    std::vector<bytes_view> exist;
    std::vector<bytes_view> child;
    std::vector<bytes_view> persistent;
    std::vector<bytes_view> recursive;
};

/// Decodes setWatches or setWatches2. Null vectors are rejected here, unlike in other requests
/// (zookeeper-protocol 4.2: error -5).
[[nodiscard]] std::optional<set_watches_request> decode_set_watches(bytes_view body, opcode type);

struct auth_request {
    std::int32_t type{};
    std::optional<bytes_view> scheme;
    std::optional<bytes_view> credentials;

    static void fields(auto& archive, auto& record) {
        archive(record.type, record.scheme, record.credentials);
    }
};

struct multi_header {
    std::int32_t type{};
    bool done{};
    std::int32_t error{};

    static void fields(auto& archive, auto& record) {
        archive(record.type, record.done, record.error);
    }
};

/// The types of watch events, with the numbers that the protocol uses.
enum class event_type : std::int32_t {
    created = 1,
    deleted = 2,
    data_changed = 3,
    children_changed = 4,
};

/// Appends a watch event as a complete frame. `at` is the zxid of the transaction that triggered
/// it, or -1.
void append_watch_event(bytes& out, zxid at, event_type type, bytes_view path);

/// Appends a frame that contains only a reply header.
void append_reply(bytes& out, const reply_header& header);

} // namespace conclave
