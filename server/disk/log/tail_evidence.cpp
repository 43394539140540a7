#include "server/disk/log/tail_evidence.hpp"

#include <algorithm>

namespace conclave::txnlog {

namespace {

/// Release 0.5.0 recycled files without a table, so only a header shows what was written there.
bool has_unknown_content(const segment_head& head, const prior_content& prior) {
    return head.is_recycled && !prior.has_table();
}

/// True if a sector of the batch at `offset` was never written, or if the batch had no records and
/// nothing follows it.
bool is_unfinished(
    const segment_head& head,
    const prior_content& prior,
    file_window& window,
    std::uint64_t offset,
    std::uint64_t expected,
    std::uint64_t dirty_end
) {
    const std::uint64_t mark = segment_mark(head.segment);
    const bytes_view first = window.at(offset, sector_size);
    if (const std::optional<batch_header> header = decode_batch_header(first)) {
        if (header->segment_mark != mark || header->sequence != expected) {
            return header->segment_mark != mark || header->sequence < expected; // old content
        }
        if (header->sector_summary == 0 && has_unknown_content(head, prior)) {
            return true; // nothing can tell, and a power failure must need no operator
        }
        const std::uint64_t size = padded_batch_size(header->body_size, sector_size);
        return prior.lacks_sector(offset, window.at(offset, size), header->sector_summary);
    }
    if (prior.looks_unwritten(offset, first)) {
        return true;
    }
    if (!resembles_batch_header(first, mark, expected)) {
        return has_unknown_content(head, prior);
    }
    return is_zero(first.substr(batch_header_size)) && dirty_end <= offset + head.block_size;
}

} // namespace

tail_evidence gather_evidence(
    const segment_head& head,
    const prior_content& prior,
    file_window& window,
    std::uint64_t offset,
    std::uint64_t expected
) {
    tail_evidence evidence;
    const std::uint64_t mark = segment_mark(head.segment);
    const std::uint64_t own_offset = offset;
    std::uint64_t own_end = offset;
    for (; offset < window.end(); offset += head.block_size) {
        const bytes_view block = window.at(offset, head.block_size);
        if (prior.looks_unwritten(offset, block)) {
            continue;
        }
        const std::optional<batch_header> header = decode_batch_header(block);
        const bool has_mark = header && header->segment_mark == mark;
        const bool is_own = offset < own_end ||
                            (offset == own_offset && resembles_batch_header(block, mark, expected));
        if (has_mark || is_own || !has_unknown_content(head, prior)) {
            evidence.dirty_end = offset + block.size();
        }
        if (!has_mark || offset < own_end) {
            continue;
        }
        if (offset == own_offset && header->sequence == expected) {
            evidence.own_header = true;
            evidence.own_highest = header->highest;
            // Octets of its own body are not evidence, even if a client stored what looks like one.
            own_end = offset + padded_batch_size(header->body_size, head.block_size);
            continue;
        }
        if (header->sequence <= expected) {
            continue;
        }
        if (evidence.next_sequence == 0) {
            evidence.next_sequence = header->sequence;
        }
        evidence.was_durable = evidence.was_durable || header->floor_sequence >= expected;
        if (header->floor_sequence + 1 >= evidence.next_sequence) {
            evidence.bound = std::min(evidence.bound, header->floor_zxid);
        }
    }
    evidence.is_unfinished =
        is_unfinished(head, prior, window, own_offset, expected, evidence.dirty_end);
    return evidence;
}

} // namespace conclave::txnlog
