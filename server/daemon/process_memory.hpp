/// Keeps the memory of an idle server small, and that of a busy one at hand.
#pragma once

namespace conclave {

/// Unmaps the pages of code that have been used so far; those that are used again are mapped again,
/// from the page cache, each at the price of a minor fault. Of what a start runs through, an idle
/// server needs little: some 4 MB less are resident after it.
void release_code_pages();

/// Makes the allocator keep a free block of up to 256 MiB for a few seconds, as it keeps small
/// ones. Otherwise most of the time for a long list goes into the page faults of its answer.
void reuse_large_blocks();

} // namespace conclave
