/// Appending to the log.
#pragma once

#include "server/disk/log/file_system.hpp"
#include "server/disk/log/prior_content.hpp"
#include "server/disk/log/record_batch.hpp"
#include "server/disk/log/recovery.hpp"
#include "server/disk/log/segment_files.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace conclave::txnlog {

struct log_writer_options {
    std::uint64_t segment_size = std::uint64_t{64} << 20; ///< multiple of 4096
    /// Of the first segment in an empty directory: small, so that a fresh server starts at once.
    std::uint64_t first_segment_size = std::uint64_t{4} << 20;
    /// Of a segment on a disk with little space; 0: `segment_size`.
    std::uint64_t segment_size_min = 0;
    /// The largest body of a batch. One that does not fit a segment gets a larger segment. 0: every
    /// batch must fit `segment_size`.
    std::uint64_t body_size_max = 0;
    /// The next segment is wanted at the latest when the current one has less room than this: what
    /// the owner needs to keep its promises while there is no next one.
    std::uint64_t room_min = 0;
    /// From this mean size of a batch on, the next segment is not filled with zeros.
    std::uint64_t large_batch_size = std::uint64_t{32} << 10;
    std::uint32_t block_size = 512; ///< 512, 1024, 2048 or 4096: what the device writes as one
    bool force_sync = true; ///< false: `sync` reports success without syncing (forceSync=no)
    unique_id cluster{};
    unique_id storage{};
    unique_id
        nonce{}; ///< fresh random octets for every start: no two segments may ever get the same id
    zxid base;   ///< of an empty directory: history starts above it
    bytes head_payload; ///< for the next segment head, until a batch brings a newer one
};

/// Writes batches of records to segment files, one write each, and makes them durable with one
/// sync.
///
/// Invariants: sequence numbers have no gaps; no segment gets a batch before everything in the
/// segments before it, its own head and its directory entry are durable, and the segment before
/// says that it follows; a header claims as floor only what a sync has confirmed.
///
/// Owner: one thread at a time. It starts no thread: when `wants_segment` says so, the owner has
/// the next file prepared (inline with `prepare_next`, or by `prepare_segment` elsewhere and then
/// `adopt_prepared`).
///
/// Errors: after any failed write or sync the writer refuses everything with the same error and
/// touches no file again (zab.md 6.5); the process must stop and read the log anew. Two errors
/// leave the writer as it was: `std::errc::message_size` (the batch can never fit) and
/// `std::errc::no_space_on_device` while `failed()` is false. Then no segment is prepared for the
/// batch yet, or the file system has refused a write for want of room (`lacks_room`): some write
/// every change to new blocks, so what was filled with zeros is no promise there. Such a write has
/// left no doubt about anything that was synced, and is repeated with the next `append`.
class log_writer {
public:
    /// Continues the log that `report` describes, whose verdict must be `clean` (`repair_tail` has
    /// been run). Begins a new log if there are no segments. What was read but is not known to be
    /// durable is written once more and synced, so that no page cache can pretend to have it (a
    /// write that the device had refused looks clean after a restart). `files` must outlive the
    /// writer.
    static io_result<log_writer> open(
        file_system& files,
        std::string directory,
        log_writer_options options,
        const recovery_report& report
    );

    /// Writes the records as one batch, not yet durable. Seals `batch`, whose records stay as they
    /// were.
    /// @return its sequence number. An empty batch is a bug.
    io_result<std::uint64_t> append(record_batch& batch);

    /// Makes everything that was appended durable.
    std::error_code sync();

    /// Writes, without sync, a batch without records that tells the current floor: from then on
    /// even a lost sector of the last synced batch is known to be damage. For idle moments. Does
    /// nothing if nothing would be gained, or if the segment is full.
    std::error_code write_floor();

    /// True once a quarter of the current segment is used, or less than `room_min` is left, or it
    /// was too full for the last batch, and no next one is ready. Not from the beginning of a
    /// segment: a server that hardly writes never needs the next one.
    [[nodiscard]] bool wants_segment() const { return !next_is_ready_ && segment_is_wanted(); }

    /// Asks for the next segment although this one has room: `leave_if_asked` begins it.
    void ask_to_leave() { is_asked_to_leave_ = true; }

    /// Does nothing until the next segment is ready, and this one has a batch. Errors as `append`.
    std::error_code leave_if_asked();

    /// The sizes between which `prepare_segment` must be called.
    [[nodiscard]] std::uint64_t next_segment_size() const;
    [[nodiscard]] std::uint64_t next_segment_size_min() const;

    /// Depends on the batches of the current segment: zeros cost large ones more than they save.
    [[nodiscard]] segment_filling next_segment_filling() const;

    /// How soon the next segment must be ready, for `pacing::io_pacer::set_urgency`.
    [[nodiscard]] double next_segment_urgency() const;

    /// The size of an old segment that `recycle_segment` may make the next one; 0: none may.
    [[nodiscard]] std::uint64_t recyclable_size() const;

    /// Tells that `prepare_segment` or `recycle_segment` has succeeded with that size.
    void adopt_prepared(std::uint64_t size, bool is_recycled = false) {
        next_is_recycled_ = is_recycled;
        next_size_ = size;
        next_is_ready_ = true;
        has_met_full_disk_ = false;
    }

    /// True if the file system has refused the last `append` for want of room.
    [[nodiscard]] bool lacks_room() const { return lacks_room_; }

    /// True from the first write that was refused for want of room until the room of a whole
    /// segment is there again.
    [[nodiscard]] bool has_met_full_disk() const { return has_met_full_disk_; }

    /// Tells the size of a next segment that is not ready yet, if the file system has promised its
    /// room; otherwise 0.
    void note_reserved(std::uint64_t size) { reserved_size_ = size; }

    /// Octets of whole batches that can be written behind the last one whatever becomes of the
    /// disk's free space, however they are cut. They go into the current segment if all of them
    /// fit, or into the next one: hence the larger of the two, not their sum.
    [[nodiscard]] std::uint64_t guaranteed_room() const;

    /// `prepare_segment` and `adopt_prepared` on this thread. An error (a full disk) is not fatal:
    /// try again later.
    std::error_code prepare_next();

    /// The oldest segments that may go: all their records are at or below `up_to`, a later segment
    /// exists, and what remains is at least `retained_size` octets. The writer forgets them at
    /// once; the caller removes the files with `remove_segments`, in this order.
    std::vector<std::string> take_purgeable(zxid up_to, std::uint64_t retained_size);

    /// The segments that could be purged but for the retained size, each of them once.
    std::vector<std::string> take_unneeded(zxid up_to);

    /// The largest `record_batch::body_size` that `append` takes.
    [[nodiscard]] std::uint64_t body_size_max() const;

    /// The error after which everything is refused, if any.
    [[nodiscard]] std::error_code failed() const { return failure_; }

    [[nodiscard]] std::uint64_t last_sequence() const { return last_sequence_; }

    /// Batches up to this one survive a power loss. Does not advance with every `sync` if
    /// `force_sync` is false.
    [[nodiscard]] std::uint64_t durable_sequence() const { return durable_sequence_; }

    [[nodiscard]] std::size_t segment_count() const { return segments_.size(); }

    /// Octets of all segment files.
    [[nodiscard]] std::uint64_t size() const { return total_size_; }

private:
    struct segment_place {
        std::string file;
        std::uint64_t first_sequence;
        zxid base;
        std::uint64_t size;
        bool is_unneeded = false;
    };

    log_writer(file_system& files, std::string directory, log_writer_options options)
        : files_(&files), directory_(std::move(directory)), options_(std::move(options)) {}

    /// A segment that was left for the next one, and does not say so yet.
    struct unsealed_segment {
        std::unique_ptr<file> target;
        segment_seal seal;
    };

    std::error_code begin_log();
    std::error_code continue_log(const recovery_report& report);
    std::error_code rewrite_unconfirmed(const log_end& end);
    bool is_lone_floor(const log_end& end);
    io_result<std::uint64_t> try_append(record_batch& batch);
    std::error_code start_segment();
    io_result<std::unique_ptr<file>> install_prepared(const segment_head& head);
    std::error_code find_unsealed(const recovery_report& report);
    void bypass_cache();
    std::error_code catch_up();
    std::error_code sync_file();
    std::error_code write(record_batch& batch);
    std::error_code clear_leftover();
    bool give_up_next();
    [[nodiscard]] bool segment_is_wanted() const;

    [[nodiscard]] std::uint64_t room() const { return segment_size_ - offset_; }

    std::error_code refuse_or_fail(std::error_code error, std::string_view what);
    std::error_code fail(std::error_code error, std::string_view what);

    file_system* files_;
    std::string directory_;
    log_writer_options options_;

    std::unique_ptr<file> file_; ///< of the last segment
    std::deque<segment_place> segments_;
    std::uint64_t total_size_ = 0;
    std::uint64_t segment_size_ = 0;
    std::uint32_t block_size_ = 0;
    std::uint64_t segment_mark_ = 0;
    bool is_recycled_ = false;
    bool is_direct_ = false; ///< see `file::bypass_cache`
    prior_content prior_;
    std::uint64_t offset_ = 0; ///< where the next batch goes
    std::uint64_t leftover_end_ =
        0; ///< from `offset_` up to here, unwritten sectors may look written

    // What a full disk has put off, to be done before the next batch.
    std::optional<log_end> unwritten_;
    std::optional<unsealed_segment> unsealed_;

    std::uint64_t last_sequence_ = 0;
    std::uint64_t durable_sequence_ = 0;
    bool last_is_unconfirmed_ =
        false;             ///< no header tells yet that the last batch with records is durable
    zxid highest_;         ///< of all records written
    zxid durable_highest_; ///< of all records up to durable_sequence_

    bool is_asked_to_leave_ = false;
    bool next_is_ready_ = false;
    bool next_is_recycled_ = false;
    std::uint64_t next_size_ = 0;     ///< of the segment that is ready
    std::uint64_t reserved_size_ = 0; ///< of one that is being prepared
    std::uint64_t needed_size_ = 0;   ///< of a segment for the batch that was refused
    bool append_was_refused_ = false; ///< for want of a next segment, or of room
    bool lacks_room_ = false;
    bool has_met_full_disk_ = false;
    record_batch floor_batch_;
    std::error_code failure_;
};

} // namespace conclave::txnlog
