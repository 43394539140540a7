/// The content of the sectors of a segment before they are written. It tells a write that a power
/// failure interrupted from one that was damaged later (zab.md 6.3).
#pragma once

#include "server/disk/log/file_system.hpp"

#include <conclave/function_ref.hpp>

namespace conclave::txnlog {

/// A disk writes so many bytes completely or not at all.
constexpr std::size_t sector_size = 512;

[[nodiscard]] bool is_zero(bytes_view data);

/// An unwritten sector has zeros, or in a recycled file its old content. Such a file has a table
/// behind the end of the segment, with the checksum of each old sector.
class prior_content {
public:
    /// Of a file that had only zeros.
    prior_content() = default;

    /// The size of a file with a segment and its table.
    [[nodiscard]] static std::uint64_t file_size_for(std::uint64_t segment_size);

    /// Reads the present content, and writes its table durably. `on_read` may pause.
    [[nodiscard]] static std::error_code
    record(file& target, std::uint64_t segment_size, function_ref<void(std::uint64_t)> on_read);

    /// Reads the table, if a file of `file_size` bytes has one.
    [[nodiscard]] static io_result<prior_content>
    load(file& source, std::uint64_t file_size, std::uint64_t segment_size);

    [[nodiscard]] bool has_table() const { return !table_.empty(); }

    /// True if all sectors of `data`, which is at `offset` of the file, look unwritten.
    [[nodiscard]] bool looks_unwritten(std::uint64_t offset, bytes_view data) const;

    /// A value may have sectors that look unwritten although they were written, so the header of a
    /// batch records how they look. `batch` is its whole sectors; the first one is not examined.
    /// @return never 0
    [[nodiscard]] std::uint32_t summarize(std::uint64_t offset, bytes_view batch) const;

    /// True if `batch` lacks a sector that it had when `summarize` returned `summary`. Releases
    /// before 0.6.0 recorded 0, and then every sector that looks unwritten counts.
    [[nodiscard]] bool
    lacks_sector(std::uint64_t offset, bytes_view batch, std::uint32_t summary) const;

private:
    enum class look : std::uint8_t { written = 1, zeros = 2, old = 3 };

    [[nodiscard]] look look_of(std::uint64_t offset, bytes_view sector) const;

    bytes table_;
};

} // namespace conclave::txnlog
