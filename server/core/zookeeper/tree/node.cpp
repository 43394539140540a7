#include "server/core/zookeeper/tree/node.hpp"

#include <conclave/assert.hpp>
#include <conclave/checksum.hpp>

#include <algorithm>

namespace conclave::tree {

namespace {

constexpr std::uint8_t record_format = 1;
constexpr std::uint8_t has_data = 1;
constexpr std::uint8_t has_long_name = 2;

constexpr std::size_t checksum_size = sizeof(std::uint32_t);
constexpr std::size_t fixed_size = 2 + 6 * 8 + 4 * 4 + 4 + checksum_size;

constexpr std::uint64_t ttl_mark = 0xff00000000000000;

/// Multiplies two polynomials modulo that of CRC-32C. The highest bit stands for x^0.
std::uint32_t multiply(std::uint32_t left, std::uint32_t right) {
    constexpr std::uint32_t polynomial = 0x82f63b78;
    std::uint32_t product = 0;
    for (; left != 0; left <<= 1U) {
        product ^= (left >> 31U) * right;
        right = (right >> 1U) ^ ((right & 1U) * polynomial);
    }
    return product;
}

/// A CRC is linear. If the checksums of two texts of one size differ by `difference`, this returns
/// by how much they differ after the same `size` bytes are appended to both.
std::uint32_t carry_over(std::uint32_t difference, std::size_t size) {
    constexpr std::uint32_t one_byte = 1U << 23U; // x^8
    for (std::uint32_t factor = one_byte; size != 0;
         size >>= 1U, factor = multiply(factor, factor)) {
        difference = (size & 1U) != 0 ? multiply(difference, factor) : difference;
    }
    return difference;
}

} // namespace

std::int64_t ttl_owner(std::int64_t ttl_ms) {
    CONCLAVE_ASSERT(ttl_ms > 0 && ttl_ms <= ttl_max_ms);
    return static_cast<std::int64_t>(ttl_mark | static_cast<std::uint64_t>(ttl_ms));
}

node_kind node_head::kind() const {
    if (owner == 0) {
        return node_kind::persistent;
    }
    if (owner == container_owner) {
        return node_kind::container;
    }
    const bool is_ttl = (static_cast<std::uint64_t>(owner) & ttl_mark) == ttl_mark;
    return is_ttl ? node_kind::ttl : node_kind::ephemeral;
}

std::int64_t node_head::ttl_ms() const {
    CONCLAVE_ASSERT(kind() == node_kind::ttl);
    return owner & ttl_max_ms;
}

lifetime node_head::life() const {
    switch (kind()) {
    case node_kind::ephemeral:
        return {create_mode::ephemeral, 0};
    case node_kind::container:
        return {create_mode::container, 0};
    case node_kind::ttl:
        return {create_mode::persistent_ttl, ttl_ms()};
    case node_kind::persistent:
        break;
    }
    return {};
}

stat node_view::to_stat() const {
    // Counted modulo 2^32, as the reference does after 2^31 creates.
    const std::uint32_t cversion = 2 * static_cast<std::uint32_t>(head.child_counter) -
                                   static_cast<std::uint32_t>(head.num_children);
    stat sent;
    sent.czxid = head.czxid;
    sent.mzxid = head.mzxid;
    sent.ctime_ms = head.ctime_ms;
    sent.mtime_ms = head.mtime_ms;
    sent.version = head.version;
    sent.cversion = static_cast<std::int32_t>(cversion);
    sent.aversion = head.aversion;
    sent.ephemeral_owner = session_id{head.kind() == node_kind::ephemeral ? head.owner : 0};
    sent.data_length = static_cast<std::int32_t>(data_size());
    sent.num_children = head.num_children;
    sent.pzxid = head.pzxid;
    return sent;
}

bytes encode_node(
    const node_head& head, bytes_view acl, std::optional<bytes_view> data, bytes_view long_name
) {
    bytes record;
    record.reserve(
        fixed_size + acl.size() + (long_name.empty() ? 0 : 4 + long_name.size()) +
        (data ? data->size() : 0)
    );
    const auto flags =
        static_cast<std::uint8_t>((data ? has_data : 0) | (long_name.empty() ? 0 : has_long_name));
    jute::writer to{record};
    to(record_format, flags, head, acl);
    if (!long_name.empty()) {
        to(long_name);
    }
    if (data) {
        record.append(*data);
    }
    to(crc32c(record));
    return record;
}

void replace_head(std::span<char> record, const node_head& head) {
    constexpr std::size_t head_offset = 2; // after the format and the flags
    CONCLAVE_ASSERT(record.size() >= fixed_size);
    bytes encoded;
    jute::writer{encoded}(head);
    const std::span<char> old_head = record.subspan(head_offset, encoded.size());
    const std::span<char> stored = record.last(checksum_size);
    std::uint32_t checksum = 0;
    jute::reader{bytes_view{stored.data(), stored.size()}}(checksum);
    checksum ^= carry_over(
        crc32c({old_head.data(), old_head.size()}) ^ crc32c(encoded),
        record.size() - head_offset - encoded.size() - checksum_size
    );
    std::ranges::copy(encoded, old_head.begin());
    encoded.clear();
    jute::writer{encoded}(checksum);
    std::ranges::copy(encoded, stored.begin());
}

bytes_view content_of(bytes_view record) {
    return record.substr(0, record.size() - std::min(record.size(), checksum_size));
}

std::optional<node_view> decode_node(bytes_view record, bool verify) {
    if (record.size() < fixed_size) {
        return std::nullopt;
    }
    const bytes_view content = content_of(record);
    if (verify) {
        std::uint32_t expected = 0;
        jute::reader{record.substr(content.size())}(expected);
        if (crc32c(content) != expected) {
            return std::nullopt;
        }
    }
    std::uint8_t format = 0;
    std::uint8_t flags = 0;
    node_view node;
    jute::reader in{content};
    in(format, flags, node.head, node.acl);
    if ((flags & has_long_name) != 0) {
        in(node.long_name);
    }
    if (!in.ok() || format != record_format || flags > (has_data | has_long_name)) {
        return std::nullopt;
    }
    if ((flags & has_data) != 0) {
        node.data = in.rest();
    } else if (!in.rest().empty()) {
        return std::nullopt;
    }
    return node;
}

} // namespace conclave::tree
