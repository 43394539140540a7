#include "server/disk/log/recovery_text.hpp"

#include "server/disk/log/prior_content.hpp"

#include <conclave/shell_word.hpp>

#include <fmt/format.h>

#include <limits>

namespace conclave::txnlog {

namespace {

constexpr std::string_view what_to_do =
    "the log was not changed; restore the file from a copy, or, in an ensemble, move the data "
    "directory away: the server then gets its data from the other servers";

std::string batches(const log_damage& damage) {
    return damage.next_sequence == 0
               ? fmt::format("batch {} and later", damage.first_sequence)
               : fmt::format("batches {} to {}", damage.first_sequence, damage.next_sequence - 1);
}

std::string zxids(const log_damage& damage) {
    const std::string above = fmt::format("zxids above 0x{:x}", damage.above.value);
    return damage.bound.value == std::numeric_limits<std::int64_t>::max()
               ? above + ", the last one unknown"
               : fmt::format("{} up to 0x{:x}", above, damage.bound.value);
}

} // namespace

std::string_view name(verdict outcome) {
    switch (outcome) {
    case verdict::clean:
        return "clean";
    case verdict::torn_tail:
        return "torn tail";
    case verdict::corrupt:
        return "corrupt";
    case verdict::missing_segment:
        return "missing segment";
    case verdict::newer_format:
        return "newer format";
    case verdict::foreign:
        return "foreign";
    case verdict::unreadable:
        return "unreadable";
    }
    return "unknown";
}

std::string explain_newer_format(const std::string& path) {
    return fmt::format(
        "{} was written by a newer version of this program (this one reads log format {}); nothing "
        "was changed; start the newer version",
        path,
        log_format_version
    );
}

std::string explain_foreign(const std::string& path) {
    return fmt::format(
        "{} belongs to another data directory than the one configured; the log was not changed; "
        "check dataDir and dataLogDir, and that their volumes are mounted",
        path
    );
}

std::string explain_unreadable(const std::string& path, std::error_code error) {
    return fmt::format(
        "{} cannot be read: {}; nothing was changed; remove the cause, then start again",
        path,
        error.message()
    );
}

std::string explain_bad_head(const std::string& directory, const log_damage& damage) {
    return fmt::format(
        "{} is damaged: neither copy of its head can be read ({}, {}); {}",
        join_path(directory, damage.file),
        batches(damage),
        zxids(damage),
        what_to_do
    );
}

std::string explain_missing(const std::string& directory, const log_damage& damage) {
    return fmt::format(
        "a log file is missing before {} ({}, {}); {}",
        join_path(directory, damage.file),
        batches(damage),
        zxids(damage),
        what_to_do
    );
}

std::string explain_missing_end(
    const std::string& directory, const log_damage& damage, const std::string& file_before
) {
    return fmt::format(
        "the log file {} is missing: {} says that it follows ({}, {}); {}",
        join_path(directory, damage.file),
        file_before,
        batches(damage),
        zxids(damage),
        what_to_do
    );
}

std::string
explain_corruption(const std::string& directory, const log_damage& damage, std::error_code error) {
    return fmt::format(
        "{} is damaged at offset {}{}: {} cannot be read ({}); {}",
        join_path(directory, damage.file),
        damage.offset,
        error ? fmt::format(" ({})", error.message()) : std::string{},
        batches(damage),
        zxids(damage),
        what_to_do
    );
}

std::string explain_damaged_end(const std::string& directory, const log_damage& damage) {
    const std::string path = join_path(directory, damage.file);
    return fmt::format(
        "{} is damaged at offset {}: batch {} at the end of the log may have been acknowledged, "
        "and cannot be read ({}); the log was not changed; restore the file from a copy. If no "
        "copy and no other server has these writes, stop the server and give them up with: dd "
        "if=/dev/zero of={} bs={} seek={} count=1 conv=notrunc,fsync",
        path,
        damage.offset,
        damage.first_sequence,
        zxids(damage),
        shell_word(path),
        sector_size,
        damage.offset / sector_size
    );
}

std::string explain_torn_tail(const std::string& directory, const tail_cut& cut, zxid last) {
    return fmt::format(
        "{} ends in an unfinished write at offset {}: batch {} and later never became durable and "
        "are discarded; the log ends at zxid 0x{:x}",
        join_path(directory, cut.file),
        cut.offset,
        cut.sequence,
        last.value
    );
}

} // namespace conclave::txnlog
