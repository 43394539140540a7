/// Lets work on keys pause while another thread reads its rows from disk (decision 4).
#pragma once

namespace conclave::kv {

/// Rows may be evicted before they are used, or find no place in the queue of the disk. So the work
/// waits for a limited number of reports from the disk without progress, and then makes as many
/// accesses without a pause. A disk that stalls makes no reports. A client that keeps the disk busy
/// with other calls can delay its own work for longer.
class disk_wait {
public:
    static constexpr unsigned usual_patience = 256;

    /// With 0, as at first, the work never pauses.
    void set_patience(unsigned report_count) { patience_ = report_count; }

    [[nodiscard]] bool is_allowed() const { return patience_ != 0; }

    /// To be called before each access to rows, if `is_allowed`.
    /// @return true if the work must pause now
    [[nodiscard]] bool begin_if(bool is_on_disk) {
        if (is_on_disk && report_count_ >= patience_) {
            own_read_count_ = patience_;
        }
        is_waiting_ = is_on_disk && own_read_count_ == 0;
        report_count_ = is_waiting_ ? report_count_ + 1 : 0;
        own_read_count_ -= own_read_count_ != 0 ? 1 : 0;
        return is_waiting_;
    }

    /// The disk has read some rows, so the work should try again.
    /// `is_queued`: its client still waits for its turn at the disk, so the report does not count.
    void end(bool is_queued = false) {
        report_count_ -= is_waiting_ && is_queued ? 1 : 0;
        is_waiting_ = false;
    }

    [[nodiscard]] bool is_waiting() const { return is_waiting_; }

private:
    unsigned patience_ = 0;
    unsigned report_count_ = 0;
    unsigned own_read_count_ = 0; ///< until it pauses again
    bool is_waiting_ = false;
};

} // namespace conclave::kv
