/// A transaction as it stands in ZooKeeper's log.
#pragma once

#include <conclave/jute.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::maintenance {

struct zookeeper_transaction {
    std::int64_t session{};
    std::int32_t cxid{};
    zxid at;
    std::int64_t time_ms{};
    std::int32_t type{}; ///< an `opcode`
    bytes_view body;     ///< behind it, in the log, a digest may follow

    static void fields(auto& archive, auto& record) {
        archive(record.session, record.cxid, record.at, record.time_ms, record.type);
    }
};

/// The body of the result is a view of `record`. Returns nothing if the header is incomplete.
[[nodiscard]] inline std::optional<zookeeper_transaction>
decode_zookeeper_transaction(bytes_view record) {
    zookeeper_transaction found;
    jute::reader in{record};
    in(found);
    found.body = in.rest();
    return in.ok() ? std::optional{found} : std::nullopt;
}

/// ZooKeeper logs a refused write without a digest. The digest before it stays valid.
[[nodiscard]] inline bool is_refused_write(const zookeeper_transaction& which) {
    constexpr std::int32_t error_type = -1;
    return which.type == error_type;
}

/// Within an epoch the counter has no gaps, and each epoch begins with 1.
[[nodiscard]] inline bool is_next_zxid(zxid last, zxid next) {
    return next.in_epoch() == last.in_epoch() ? next == last.next() : next.counter() == 1;
}

/// The sum over the tree behind a transaction.
struct zookeeper_digest {
    std::int32_t version{};
    std::int64_t value{};

    static void fields(auto& archive, auto& record) { archive(record.version, record.value); }
};

/// The one whose algorithm is known here.
inline constexpr std::int32_t known_digest_version = 2;

} // namespace conclave::maintenance
