#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/disk/archive/zookeeper_export.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/maintenance/archive_reader.hpp"

#include <conclave/path.hpp>
#include <conclave/protocol.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <zlib.h>

namespace conclave::maintenance {

namespace {

constexpr std::int32_t snapshot_magic = 0x5a4b534e; // "ZKSN"
constexpr std::int32_t format_version = 2;
constexpr std::int64_t open_acl_number = -1;

constexpr std::size_t seal_size = 13;     // a checksum of 8 octets and the text "/"
constexpr std::size_t last_zxid_size = 8; // behind it, a seal follows

/// One snapshot: header, sessions, ACLs, nodes and a seal. Versions since 3.6 add a digest with a
/// seal of its own, versions since 3.9 the last zxid with another one; each can be switched off.
///
/// The tables of sessions and ACLs are written before the nodes. A node that was created meanwhile
/// can have an ACL that the table lacks: its transaction is in the log, and tells it.
class snapshot_decoder {
public:
    snapshot_decoder(archive_reader& from, zookeeper_database& into) : in_(from), state_(into) {}

    result<std::optional<zookeeper_digest_point>, std::string> decode() {
        read_header();
        read_body();
        read_seal();
        std::optional<zookeeper_digest_point> digest;
        if (!in_.is_at_end() && !is_last_zxid_next()) {
            digest = read_digest();
        }
        if (!in_.is_at_end()) {
            read_last_zxid();
        }
        if (!in_.ok()) {
            return unexpected{in_.problem()};
        }
        return digest;
    }

    void read_body() {
        read_sessions();
        read_acls();
        read_nodes();
    }

private:
    void read_header() {
        const auto magic = in_.number<std::int32_t>();
        const auto version = in_.number<std::int32_t>();
        if (in_.number<std::int64_t>() == archive::exported_database) {
            state_.set_exported();
        }
        if (magic != snapshot_magic) {
            in_.fail("it is no snapshot of ZooKeeper");
        } else if (version != format_version) {
            in_.fail(
                fmt::format("unsupported format version {}, expected {}", version, format_version)
            );
        }
    }

    void read_sessions() {
        const auto count = in_.number<std::int32_t>();
        for (std::int32_t index = 0; in_.ok() && index < count; ++index) {
            const auto id = in_.number<std::int64_t>();
            const auto timeout_ms = in_.number<std::int32_t>();
            state_.add_session(id, timeout_ms);
        }
    }

    void read_acls() {
        acls_[open_acl_number] = state_.intern({});
        const auto count = in_.number<std::int32_t>();
        for (std::int32_t index = 0; in_.ok() && index < count; ++index) {
            const auto number = in_.number<std::int64_t>();
            acls_[number] = state_.intern(read_acl());
        }
    }

    /// As it stands in the file, which is how it stands in a record of ours.
    bytes read_acl() {
        const auto count = in_.number<std::int32_t>();
        bytes encoded;
        jute::writer to{encoded};
        to(count);
        for (std::int32_t index = 0; in_.ok() && index < count; ++index) {
            to(in_.number<std::int32_t>());
            to(in_.text());
            to(in_.text());
        }
        return encoded;
    }

    /// Parents come before their children. "/" is the end; the root is called "".
    void read_nodes() {
        while (in_.ok()) {
            bytes path{in_.text()};
            if (!in_.ok() || path == tree::root_path) {
                return;
            }
            read_node(std::move(path));
        }
    }

    void read_node(bytes path) {
        zookeeper_node node;
        if (const std::optional<bytes_view> data = in_.buffer()) {
            node.data = bytes{*data};
        }
        const auto acl = acls_.find(in_.number<std::int64_t>());
        node.czxid = zxid{in_.number<std::int64_t>()};
        node.mzxid = zxid{in_.number<std::int64_t>()};
        node.ctime_ms = in_.number<std::int64_t>();
        node.mtime_ms = in_.number<std::int64_t>();
        node.version = in_.number<std::int32_t>();
        node.cversion = in_.number<std::int32_t>();
        node.aversion = in_.number<std::int32_t>();
        node.owner = in_.number<std::int64_t>();
        node.pzxid = zxid{in_.number<std::int64_t>()};
        if (!in_.ok()) {
            return;
        }
        node.acl = acl == acls_.end() ? nullptr : acl->second;
        if (path != tree::config_path) { // each server writes that one by itself when it starts
            state_.note_effect(std::max({node.czxid, node.mzxid, node.pzxid}));
        }
        const bool is_root = path.empty();
        if (!is_root && !path::is_valid(path)) {
            return in_.fail(fmt::format("invalid node path \"{}\"", path));
        }
        if (!is_root && !state_.has_node(path::parent_of(path))) {
            return in_.fail(fmt::format("the parent of {} is missing", path));
        }
        state_.add_node(is_root ? bytes{tree::root_path} : std::move(path), std::move(node));
    }

    void read_seal() {
        const std::uint32_t expected = in_.checksum();
        const auto told = in_.number<std::int64_t>();
        const bytes_view end = in_.text();
        if (in_.ok() && (told != expected || end != "/")) {
            in_.fail("checksum mismatch");
        }
    }

    /// Both kinds of trailer begin with a zxid. If a valid seal follows it at once, it is all.
    bool is_last_zxid_next() {
        const bytes next{in_.peek(last_zxid_size + seal_size)};
        if (next.size() < last_zxid_size + seal_size) {
            return false;
        }
        const auto expected = ::adler32_z(
            in_.checksum(), reinterpret_cast<const unsigned char*>(next.data()), last_zxid_size
        );
        std::int64_t told = 0;
        jute::reader{bytes_view{next}.substr(last_zxid_size)}(told);
        return told == static_cast<std::int64_t>(expected);
    }

    /// Of the moment at which the last node had been written.
    void read_last_zxid() {
        const zxid last{in_.number<std::int64_t>()};
        read_seal();
        note_transaction(last);
    }

    /// A leader begins its epoch with counter 0, which belongs to no transaction.
    void note_transaction(zxid at) {
        if (at.counter() != 0) {
            state_.note_effect(at);
        }
    }

    std::optional<zookeeper_digest_point> read_digest() {
        zookeeper_digest_point point;
        point.at = zxid{in_.number<std::int64_t>()};
        point.sum.version = in_.number<std::int32_t>();
        point.sum.value = in_.number<std::int64_t>();
        read_seal();
        note_transaction(point.at);
        return point;
    }

    archive_reader& in_;
    zookeeper_database& state_;
    std::unordered_map<std::int64_t, const bytes*> acls_;
};

} // namespace

bool is_zookeeper_snapshot(const std::string& path) {
    const auto source = open_source(path);
    if (!source) {
        return false;
    }
    archive_reader in{**source};
    return in.number<std::int32_t>() == snapshot_magic;
}

result<std::optional<zookeeper_digest_point>, std::string>
read_zookeeper_snapshot(octet_source& from, zookeeper_database& into) {
    archive_reader in{from};
    return snapshot_decoder{in, into}.decode();
}

void read_zookeeper_snapshot_body(archive_reader& from, zookeeper_database& into) {
    snapshot_decoder{from, into}.read_body();
}

} // namespace conclave::maintenance
