#include "server/disk/log/log_writer.hpp"

#include <conclave/assert.hpp>
#include <conclave/log_line.hpp>

#include <algorithm>
#include <utility>

namespace conclave::txnlog {

namespace {

/// The segment's place in the log mixed into this start's random octets: unique without asking for
/// more of them.
unique_id make_segment_id(unique_id nonce, std::uint64_t first_sequence) {
    for (std::size_t index = 0; index < sizeof first_sequence; ++index) {
        nonce[index] = static_cast<std::uint8_t>(nonce[index] ^ (first_sequence & 0xff));
        first_sequence >>= 8;
    }
    return nonce;
}

std::error_code write_seal(file& target, const segment_seal& seal) {
    const std::error_code error = target.write_at(segment_seal_offset, encode(seal));
    return error ? error : target.sync_data();
}

} // namespace

io_result<log_writer> log_writer::open(
    file_system& files,
    std::string directory,
    log_writer_options options,
    const recovery_report& report
) {
    CONCLAVE_ASSERT(report.outcome == verdict::clean);
    CONCLAVE_ASSERT(
        options.segment_size % block_size_max == 0 && options.segment_size > batches_offset
    );
    CONCLAVE_ASSERT(
        options.first_segment_size % block_size_max == 0 &&
        options.first_segment_size > batches_offset
    );
    log_writer writer{files, std::move(directory), std::move(options)};
    const std::error_code error =
        report.segments.empty() ? writer.begin_log() : writer.continue_log(report);
    if (error) {
        return unexpected{error};
    }
    return writer;
}

std::error_code log_writer::begin_log() {
    highest_ = options_.base;
    durable_highest_ = options_.base;
    if (const std::error_code error =
            prepare_segment(*files_, directory_, options_.first_segment_size)) {
        return fail(error, "first segment could not be created");
    }
    return start_segment();
}

std::error_code log_writer::continue_log(const recovery_report& report) {
    if (const std::error_code removal = remove_prepared_segment(*files_, directory_)) {
        return fail(removal, "leftover segment could not be removed");
    }
    zxid base = report.highest_zxid;
    for (auto info = report.segments.rbegin(); info != report.segments.rend(); ++info) {
        // A base that a damaged head no longer tells is at most the base of the segment behind.
        base = info->intact_head ? info->base : base;
        segments_.push_front({info->file, info->first_sequence, base, info->size});
        total_size_ += info->size;
    }
    io_result<std::unique_ptr<file>> last =
        files_->open(join_path(directory_, segments_.back().file), open_mode::read_write);
    if (!last) {
        return fail(last.error(), "last segment could not be opened");
    }
    file_ = std::move(*last);
    segment_size_ = report.end.segment_size;
    block_size_ = report.end.block_size;
    segment_mark_ = segment_mark(report.end.segment);
    is_recycled_ = report.end.is_recycled;
    offset_ = report.end.offset;
    io_result<prior_content> prior =
        prior_content::load(*file_, segments_.back().size, segment_size_);
    if (!prior) {
        return fail(prior.error(), "last segment could not be read");
    }
    prior_ = *std::move(prior);
    if (is_recycled_ && !prior_.has_table()) { // as release 0.5.0 has recycled it
        leftover_end_ = segment_size_;
    }
    last_sequence_ = report.last_sequence;
    highest_ = report.highest_zxid;
    last_is_unconfirmed_ = report.floor_sequence != last_sequence_;
    if (const std::error_code error = rewrite_unconfirmed(report.end)) {
        // A server that cannot write any more can still serve what it has.
        if (!is_out_of_room(error) || !is_lone_floor(report.end)) {
            return fail(error, "end of the log could not be made durable");
        }
        unwritten_ = report.end;
        refuse_or_fail(error, "end of the log");
    }
    // The process that made the last segment may have died between its rename and the directory's
    // sync, or before it could seal the one before.
    if (const std::error_code error = files_->sync_directory(directory_)) {
        return fail(error, "directory of the log could not be synced");
    }
    if (const std::error_code error = find_unsealed(report)) {
        return fail(error, "segment before the last could not be opened");
    }
    // An unsealed segment is followed by one without batches: the seal may wait for the first one.
    if (!unwritten_ && catch_up() && failure_) {
        return failure_;
    }
    lacks_room_ = false; // nothing waits for it yet
    if (!unwritten_) {   // otherwise the end of the file will be read again
        bypass_cache();
    }
    durable_sequence_ = last_sequence_;
    durable_highest_ = highest_;
    return {};
}

std::error_code log_writer::find_unsealed(const recovery_report& report) {
    if (report.segments.size() < 2) {
        return {};
    }
    const segment_info& previous = report.segments[report.segments.size() - 2];
    if (previous.next_first_sequence || !previous.intact_head) {
        return {};
    }
    io_result<std::unique_ptr<file>> target =
        files_->open(join_path(directory_, previous.file), open_mode::read_write);
    if (!target) {
        return target.error();
    }
    unsealed_ = {
        *std::move(target),
        {segment_mark(previous.segment), report.segments.back().first_sequence}};
    return {};
}

std::error_code log_writer::rewrite_unconfirmed(const log_end& end) {
    bytes buffer;
    constexpr std::uint64_t part = std::uint64_t{1} << 20;
    for (std::uint64_t offset = end.unconfirmed_offset; offset < end.offset; offset += part) {
        const auto size = static_cast<std::size_t>(std::min(part, end.offset - offset));
        const io_result<bytes_view> octets = file_->read_at(offset, size, buffer);
        if (!octets) {
            return octets.error();
        }
        if (octets->size() != size) {
            return std::make_error_code(std::errc::io_error);
        }
        if (const std::error_code error = file_->write_at(offset, *octets)) {
            return error;
        }
    }
    return file_->sync_data();
}

/// True if all that no floor confirms is one batch without records: nothing that anybody was told
/// depends on it.
bool log_writer::is_lone_floor(const log_end& end) {
    bytes buffer;
    const io_result<bytes_view> octets =
        file_->read_at(end.unconfirmed_offset, batch_header_size, buffer);
    const std::optional<batch_header> header = octets ? decode_batch_header(*octets) : std::nullopt;
    return header && header->record_count == 0 &&
           end.unconfirmed_offset + end.block_size == end.offset;
}

io_result<std::uint64_t> log_writer::append(record_batch& batch) {
    CONCLAVE_ASSERT(!batch.empty());
    if (failure_) {
        return unexpected{failure_};
    }
    if (batch.body_size() > body_size_max()) {
        return unexpected{std::make_error_code(std::errc::message_size)};
    }
    io_result<std::uint64_t> sequence = try_append(batch);
    // What was accepted matters more than the segment that is kept ready.
    return !sequence && lacks_room_ && give_up_next() ? try_append(batch) : sequence;
}

io_result<std::uint64_t> log_writer::try_append(record_batch& batch) {
    lacks_room_ = false;
    if (const std::error_code error = catch_up()) {
        return unexpected{error};
    }
    // The block size of the next segment may be another one than that of this segment, which fits
    // as well.
    if (padded_batch_size(batch.body_size(), block_size_) > room()) {
        needed_size_ = batches_offset + padded_batch_size(batch.body_size(), block_size_max);
        if (next_is_ready_ && next_size_ < needed_size_) {
            give_up_next(); // if the file stays, the next preparation replaces it
        }
        if (!next_is_ready_) {
            append_was_refused_ = true;
            return unexpected{std::make_error_code(std::errc::no_space_on_device)};
        }
        if (const std::error_code error = start_segment()) {
            return unexpected{error};
        }
    }
    if (const std::error_code error = write(batch)) {
        return unexpected{error};
    }
    last_is_unconfirmed_ = true;
    highest_ = std::max(highest_, batch.highest());
    if (batch.head_payload()) {
        options_.head_payload = *batch.head_payload();
    }
    return last_sequence_;
}

/// Gives the room of the prepared segment back to the file system.
/// @return false if there is none to be had
bool log_writer::give_up_next() {
    return std::exchange(next_is_ready_, false) && !remove_prepared_segment(*files_, directory_);
}

std::error_code log_writer::sync() {
    if (failure_) {
        return failure_;
    }
    return options_.force_sync ? sync_file() : std::error_code{};
}

std::error_code log_writer::write_floor() {
    if (failure_) {
        return failure_;
    }
    // A floor below the last batch would tell nothing about that one.
    const bool nothing_to_tell = !last_is_unconfirmed_ || durable_sequence_ != last_sequence_;
    if (nothing_to_tell || unsealed_ || padded_batch_size(0, block_size_) > room()) {
        return {};
    }
    floor_batch_.clear();
    last_is_unconfirmed_ = clear_leftover() || write(floor_batch_);
    lacks_room_ = false; // nothing waits for a floor
    return failure_;
}

std::error_code log_writer::leave_if_asked() {
    if (failure_ || !is_asked_to_leave_ || !next_is_ready_ || offset_ == batches_offset) {
        return failure_;
    }
    const std::error_code unfinished = catch_up();
    return unfinished ? unfinished : start_segment();
}

std::error_code log_writer::prepare_next() {
    if (failure_) {
        return failure_;
    }
    const std::error_code error = prepare_segment(
        *files_, directory_, next_segment_size(), [] {}, next_segment_filling()
    );
    if (!error) {
        adopt_prepared(next_segment_size());
    }
    return error;
}

std::vector<std::string> log_writer::take_purgeable(zxid up_to, std::uint64_t retained_size) {
    std::vector<std::string> names;
    while (segments_.size() > 1 && segments_[1].base <= up_to &&
           total_size_ - segments_.front().size >= retained_size) {
        total_size_ -= segments_.front().size;
        names.push_back(std::move(segments_.front().file));
        segments_.pop_front();
    }
    return names;
}

std::vector<std::string> log_writer::take_unneeded(zxid up_to) {
    std::vector<std::string> names;
    for (std::size_t next = 1; next < segments_.size() && segments_[next].base <= up_to; ++next) {
        if (!std::exchange(segments_[next - 1].is_unneeded, true)) {
            names.push_back(segments_[next - 1].file);
        }
    }
    return names;
}

std::uint64_t log_writer::guaranteed_room() const {
    const std::uint64_t next_size = next_is_ready_ ? next_size_ : reserved_size_;
    return std::max(room(), next_size != 0 ? next_size - batches_offset : 0);
}

std::uint64_t log_writer::next_segment_size() const {
    return std::max(options_.segment_size, needed_size_);
}

std::uint64_t log_writer::next_segment_size_min() const {
    const std::uint64_t usual =
        options_.segment_size_min != 0 ? options_.segment_size_min : options_.segment_size;
    return std::max(usual, needed_size_);
}

double log_writer::next_segment_urgency() const {
    if (next_is_ready_) {
        return 0;
    }
    if (append_was_refused_ || is_asked_to_leave_ || room() < options_.room_min) {
        return 1;
    }
    // The rest of the segment is the margin for a disk that is hardly faster than the log.
    constexpr double wanted_at = 0.25;
    constexpr double due_at = 0.6;
    const double used = static_cast<double>(offset_) / static_cast<double>(segment_size_);
    return (used - wanted_at) / (due_at - wanted_at);
}

std::uint64_t log_writer::recyclable_size() const {
    return next_is_ready_ || has_met_full_disk_ ? 0 : next_segment_size();
}

/// After a refused write, only written zeros show that there is space again.
segment_filling log_writer::next_segment_filling() const {
    const std::uint64_t batch_count = last_sequence_ + 1 - segments_.back().first_sequence;
    const bool are_large =
        batch_count != 0 && (offset_ - batches_offset) / batch_count >= options_.large_batch_size;
    return are_large && !has_met_full_disk_ ? segment_filling::none : segment_filling::zeros;
}

std::uint64_t log_writer::body_size_max() const {
    return std::max(
        options_.body_size_max, options_.segment_size - batches_offset - batch_header_size
    );
}

/// Makes the prepared file the last segment. Everything before it is durable first: its head says
/// so.
std::error_code log_writer::start_segment() {
    if (last_sequence_ != durable_sequence_) {
        if (const std::error_code error = sync_file()) {
            return error;
        }
    }
    segment_head head;
    head.cluster = options_.cluster;
    head.storage = options_.storage;
    head.first_sequence = last_sequence_ + 1;
    head.previous_first_sequence = segments_.empty() ? 0 : segments_.back().first_sequence;
    head.segment = make_segment_id(options_.nonce, head.first_sequence);
    head.base = highest_;
    head.segment_size = segments_.empty() ? options_.first_segment_size : next_size_;
    head.block_size = options_.block_size;
    head.payload = options_.head_payload;
    head.is_recycled = next_is_recycled_;
    const std::string name = segment_name(head.first_sequence);
    io_result<std::unique_ptr<file>> next = install_prepared(head);
    if (!next) {
        return refuse_or_fail(next.error(), "segment could not be started");
    }
    if (const std::error_code error = files_->sync_directory(directory_)) {
        return fail(error, "segment could not be started");
    }
    const std::uint64_t file_size =
        head.is_recycled ? prior_content::file_size_for(head.segment_size) : head.segment_size;
    io_result<prior_content> prior = prior_content::load(**next, file_size, head.segment_size);
    if (!prior) {
        return fail(prior.error(), "segment could not be started");
    }
    prior_ = *std::move(prior);
    if (file_) {
        unsealed_ = {std::move(file_), {segment_mark_, head.first_sequence}};
    }
    file_ = *std::move(next);
    segments_.push_back({name, head.first_sequence, head.base, head.segment_size});
    total_size_ += head.segment_size;
    segment_size_ = head.segment_size;
    block_size_ = head.block_size;
    segment_mark_ = segment_mark(head.segment);
    is_recycled_ = head.is_recycled;
    bypass_cache();
    offset_ = batches_offset;
    next_is_ready_ = false;
    reserved_size_ = 0;
    needed_size_ = 0;
    append_was_refused_ = false;
    is_asked_to_leave_ = false;
    log(log_level::debug, "log segment started file={} base=0x{:x}", name, head.base.value);
    return catch_up();
}

/// The head is durable before the file gets its name, and the name before the segment is used (F7):
/// a file with the name of a segment always has a head, unless the disk has lost it. Then, and not
/// before, the segment that is left says durably which one follows: from here on its absence is a
/// loss.
io_result<std::unique_ptr<file>> log_writer::install_prepared(const segment_head& head) {
    const std::string prepared = join_path(directory_, std::string{prepared_segment_name});
    io_result<std::unique_ptr<file>> next = files_->open(prepared, open_mode::read_write);
    if (!next) {
        return next;
    }
    const bytes copy = encode(head);
    if (const std::error_code error = (*next)->write_at(0, copy)) {
        return unexpected{error};
    }
    if (const std::error_code error = (*next)->write_at(segment_head_size, copy)) {
        return unexpected{error};
    }
    if (const std::error_code error = (*next)->sync_data()) {
        return unexpected{error};
    }
    const std::string path = join_path(directory_, segment_name(head.first_sequence));
    if (const std::error_code error = files_->rename(prepared, path)) {
        return unexpected{error};
    }
    return next;
}

/// Without syncs, direct writes would be the only ones to wait for the device. In a hole, the file
/// system must also zero the rest of each block, which makes a large write twice as slow. A
/// recycled segment may have a small hole at its end, where its last batch did not fit.
void log_writer::bypass_cache() {
    is_direct_ =
        options_.force_sync && !file_->has_hole_before(segment_size_ / 2) && file_->bypass_cache();
}

/// Does what has to be durable before the next batch is written.
std::error_code log_writer::catch_up() {
    if (unwritten_) {
        if (const std::error_code error = rewrite_unconfirmed(*unwritten_)) {
            return refuse_or_fail(error, "end of the log could not be made durable");
        }
        unwritten_.reset();
    }
    if (unsealed_) {
        if (const std::error_code error = write_seal(*unsealed_->target, unsealed_->seal)) {
            return refuse_or_fail(error, "segment before the last could not be sealed");
        }
        unsealed_.reset();
    }
    return clear_leftover();
}

std::error_code log_writer::sync_file() {
    if (const std::error_code error = file_->sync_data()) {
        return fail(error, "log could not be synced");
    }
    durable_sequence_ = last_sequence_;
    durable_highest_ = highest_;
    return {};
}

std::error_code log_writer::write(record_batch& batch) {
    batch_header header;
    header.segment_mark = segment_mark_;
    header.sequence = last_sequence_ + 1;
    header.floor_sequence = durable_sequence_;
    header.floor_zxid = durable_highest_;
    const std::uint64_t end = offset_ + padded_batch_size(batch.body_size(), block_size_);
    // The kernel would read a page of old content from the disk before it changes a part of it.
    const std::uint64_t rest_of_page = (block_size_max - end % block_size_max) % block_size_max;
    const bytes_view octets = batch.seal(
        header, block_size_, prior_, offset_, is_recycled_ && !is_direct_ ? rest_of_page : 0
    );
    if (const std::error_code error = file_->write_at(offset_, octets)) {
        if (is_out_of_room(error)) {
            leftover_end_ = end;
            // A restart must not find the refused batch, if the disk allows this much.
            static_cast<void>(write_zeros(*file_, offset_, offset_ + block_size_));
        }
        return refuse_or_fail(error, "log could not be written");
    }
    offset_ = end;
    last_sequence_ = header.sequence;
    return {};
}

/// The zeros are synced before the next batch is written. Otherwise a power failure could leave a
/// mixture of that batch and the leftover, which would look like damage.
std::error_code log_writer::clear_leftover() {
    if (leftover_end_ <= offset_) {
        leftover_end_ = 0;
        return {};
    }
    if (const std::error_code error = write_zeros(*file_, offset_, leftover_end_)) {
        return refuse_or_fail(error, "log could not be written");
    }
    leftover_end_ = 0;
    return sync_file();
}

bool log_writer::segment_is_wanted() const {
    const bool quarter_is_used = (offset_ - batches_offset) * 3 >= room();
    return append_was_refused_ || is_asked_to_leave_ || quarter_is_used ||
           room() < options_.room_min;
}

/// Want of room leaves the writer as it was: what was refused is done again with the next batch.
std::error_code log_writer::refuse_or_fail(std::error_code error, std::string_view what) {
    if (!is_out_of_room(error)) {
        return fail(error, what);
    }
    if (!std::exchange(has_met_full_disk_, true)) {
        log(log_level::warning,
            "the file system has no space for the log, although the log files are preallocated "
            "directory={} error=\"{}\"",
            directory_,
            error.message());
    }
    lacks_room_ = true;
    append_was_refused_ = true;
    return std::make_error_code(std::errc::no_space_on_device);
}

std::error_code log_writer::fail(std::error_code error, std::string_view what) {
    failure_ = error;
    log(log_level::error,
        "{} file={} offset={} error=\"{}\"",
        what,
        join_path(
            directory_,
            segments_.empty() ? std::string{prepared_segment_name} : segments_.back().file
        ),
        offset_,
        error.message());
    return error;
}

} // namespace conclave::txnlog
