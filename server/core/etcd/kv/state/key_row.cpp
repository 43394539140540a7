#include "server/core/etcd/kv/state/key_row.hpp"

#include "server/core/etcd/kv/state/row_writer.hpp"

#include <conclave/jute.hpp>

namespace conclave::kv {

namespace {

// The flags of a row.
constexpr std::uint8_t is_deleted_flag = 1;
constexpr std::uint8_t has_distant_flag = 2;
constexpr std::uint8_t has_value_flag = 4;

constexpr std::size_t fixed_size =
    1 + place_size + 4 * sizeof(std::int64_t) + 2 * sizeof(std::uint32_t) + checksum_size;

std::uint8_t flags_of(const key_record& record) {
    return static_cast<std::uint8_t>(
        (record.is_deleted ? is_deleted_flag : 0) |
        (record.changes.newest_64th.exists() ? has_distant_flag : 0) |
        (record.value ? has_value_flag : 0)
    );
}

} // namespace

std::optional<key_row> key_row::open(bytes_view encoded, bool is_checked) {
    if (encoded.size() < fixed_size) {
        return std::nullopt;
    }
    const auto flags = static_cast<std::uint8_t>(encoded.front());
    const std::size_t size = fixed_size + ((flags & has_distant_flag) != 0 ? 2 * place_size : 0);
    const bool has_right_size =
        (flags & has_value_flag) != 0 ? encoded.size() >= size : encoded.size() == size;
    if (!has_right_size || flags > (is_deleted_flag | has_distant_flag | has_value_flag)) {
        return std::nullopt;
    }
    if (is_checked) {
        const std::size_t content_size = encoded.size() - checksum_size;
        std::uint32_t checksum = 0;
        jute::reader{encoded.substr(content_size)}(checksum);
        if (crc32c(encoded.substr(0, content_size)) != checksum) {
            return std::nullopt;
        }
    }
    return key_row{encoded};
}

bool key_row::is_deleted() const {
    return (static_cast<std::uint8_t>(encoded_.front()) & is_deleted_flag) != 0;
}

std::int64_t key_row::mod_revision() const {
    std::int64_t revision = 0;
    jute::reader{encoded_.substr(1)}(revision);
    return revision;
}

key_record key_row::record() const {
    key_record read;
    std::uint8_t flags = 0;
    jute::reader in{encoded_.substr(0, encoded_.size() - checksum_size)};
    in(flags,
       read.changes.newest,
       read.create_revision,
       read.version,
       read.lease,
       read.value_hash,
       read.value_size,
       read.changes.count);
    read.is_deleted = (flags & is_deleted_flag) != 0;
    if ((flags & has_distant_flag) != 0) {
        in(read.changes.newest_64th, read.changes.newest_4096th);
    }
    if ((flags & has_value_flag) != 0) {
        read.value = in.rest();
    }
    return read;
}

std::size_t encoded_size(const key_record& from) {
    return fixed_size + (from.changes.newest_64th.exists() ? 2 * place_size : 0) +
           (from.value ? from.value->size() : 0);
}

void encode(const key_record& from, char* to) {
    row_writer row{to};
    row(flags_of(from),
        from.changes.newest,
        from.create_revision,
        from.version,
        from.lease,
        from.value_hash,
        from.value_size,
        from.changes.count);
    if (from.changes.newest_64th.exists()) {
        row(from.changes.newest_64th, from.changes.newest_4096th);
    }
    row.append(from.value.value_or(bytes_view{}));
    row.append_checksum();
}

} // namespace conclave::kv
