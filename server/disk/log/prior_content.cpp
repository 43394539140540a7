#include "server/disk/log/prior_content.hpp"

#include "server/disk/log/little_endian.hpp"

#include <conclave/checksum.hpp>

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace conclave::txnlog {

namespace {

std::size_t table_size_for(std::uint64_t size) {
    return static_cast<std::size_t>(size / sector_size * sizeof(std::uint32_t));
}

/// The low bits of a summary, which count the written sectors. The others are a hash.
std::uint32_t count_mask(bytes_view batch) {
    return static_cast<std::uint32_t>(std::bit_ceil(batch.size() / sector_size + 1) - 1);
}

io_result<bytes_view>
read_exactly(file& source, std::uint64_t offset, std::size_t size, bytes& buffer) {
    const io_result<bytes_view> content = source.read_at(offset, size, buffer);
    if (content && content->size() != size) {
        return unexpected{std::make_error_code(std::errc::io_error)};
    }
    return content;
}

} // namespace

bool is_zero(bytes_view data) {
    return data.empty() ||
           (data[0] == '\0' && std::memcmp(data.data(), data.data() + 1, data.size() - 1) == 0);
}

std::uint64_t prior_content::file_size_for(std::uint64_t segment_size) {
    return segment_size + table_size_for(segment_size);
}

std::error_code prior_content::record(
    file& target, std::uint64_t segment_size, function_ref<void(std::uint64_t)> on_read
) {
    constexpr std::uint64_t read_size = std::uint64_t{256} << 10U;
    bytes table(table_size_for(segment_size), '\0');
    bytes buffer;
    for (std::uint64_t offset = 0; offset < segment_size; offset += read_size) {
        const auto size = static_cast<std::size_t>(std::min(read_size, segment_size - offset));
        const io_result<bytes_view> portion = read_exactly(target, offset, size, buffer);
        if (!portion) {
            return portion.error();
        }
        for (std::size_t at = 0; at + sector_size <= size; at += sector_size) {
            store_little_endian(
                table.data() + table_size_for(offset + at), crc32c(portion->substr(at, sector_size))
            );
        }
        on_read(size);
    }
    const std::error_code error = target.write_at(segment_size, table);
    return error ? error : target.sync_data();
}

io_result<prior_content>
prior_content::load(file& source, std::uint64_t file_size, std::uint64_t segment_size) {
    prior_content loaded;
    if (file_size > segment_size && file_size - segment_size >= table_size_for(segment_size)) {
        bytes buffer;
        const io_result<bytes_view> table =
            read_exactly(source, segment_size, table_size_for(segment_size), buffer);
        if (!table) {
            return unexpected{table.error()};
        }
        loaded.table_ = *table;
    }
    return loaded;
}

prior_content::look prior_content::look_of(std::uint64_t offset, bytes_view sector) const {
    if (is_zero(sector)) {
        return look::zeros;
    }
    const std::size_t at = table_size_for(offset);
    return at < table_.size() && load_little_endian<std::uint32_t>(table_, at) == crc32c(sector)
               ? look::old
               : look::written;
}

bool prior_content::looks_unwritten(std::uint64_t offset, bytes_view data) const {
    for (std::size_t at = 0; at < data.size(); at += sector_size) {
        if (look_of(offset + at, data.substr(at, sector_size)) == look::written) {
            return false;
        }
    }
    return true;
}

std::uint32_t prior_content::summarize(std::uint64_t offset, bytes_view batch) const {
    constexpr std::uint32_t multiplier = 0x9e3779b1;
    std::uint32_t written_count = 1;
    std::uint32_t hash = 0;
    for (std::size_t at = sector_size; at + sector_size <= batch.size(); at += sector_size) {
        const look found = look_of(offset + at, batch.substr(at, sector_size));
        written_count += found == look::written ? 1 : 0;
        hash = (std::rotl(hash, 13) + static_cast<std::uint32_t>(found)) * multiplier;
    }
    return (hash & ~count_mask(batch)) | written_count;
}

/// Damage makes sectors look written, and a power failure makes them look unwritten. With an equal
/// count, the hash shows old content in the place of a value's zeros, or the reverse.
bool prior_content::lacks_sector(std::uint64_t offset, bytes_view batch, std::uint32_t summary)
    const {
    const std::uint32_t found = summarize(offset, batch);
    const std::uint32_t mask = count_mask(batch);
    if (summary == 0) {
        return (found & mask) < batch.size() / sector_size;
    }
    return found != summary && (found & mask) <= (summary & mask);
}

} // namespace conclave::txnlog
