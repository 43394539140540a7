/// Copies a running etcd through its API, and follows it until the switch.
#pragma once

#include "server/tools/from_etcd/etcd_source.hpp"
#include "server/tools/from_etcd/mirror_control.hpp"
#include "server/tools/from_etcd/new_directory.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace conclave::migration {

/// Loads the keys of a snapshot, then adds the events of a watch, each with its revision. No watch
/// reports leases, users and roles, so they are copied at the end.
///
/// Invariant: the copy holds whole revisions without a gap.
class mirror {
public:
    using line_printer = std::function<void(const std::string& line)>;

    /// @throws refusal if the data directory cannot be used
    mirror(source_settings from, const maintenance::data_place& into, line_printer print);

    /// Runs until a `request_finish` has succeeded. After the first snapshot, it tries again
    /// whenever etcd fails.
    /// @return the report for the operator
    /// @throws refusal, maintenance::interruption; the copy is discarded then
    [[nodiscard]] std::string run();

private:
    void load_snapshot();
    [[nodiscard]] finish_mode follow();
    void check_source();
    void wait_after(const call_failure& failed);

    /// Adds the events of one message. @return false if there was none
    bool receive(std::chrono::milliseconds wait);
    void catch_up();

    [[nodiscard]] std::string finish(finish_mode how);
    void compare_key_counts();
    void try_resume_writes();

    [[nodiscard]] std::int64_t revision() { return directory_.keys().state().revision(); }

    [[nodiscard]] std::filesystem::path snapshot_path() const {
        return control_.folder() / "snapshot.db";
    }

    etcd_source source_;
    new_directory directory_;
    mirror_control control_;
    line_printer print_;
    std::unique_ptr<grpc_call> watch_;
    bool needs_snapshot_ = false;
    std::int64_t source_revision_ = 0;                   ///< at the last `check_source`
    std::chrono::steady_clock::time_point last_current_; ///< when the copy had that revision
    std::string last_line_;                              ///< is not printed twice in a row
};

} // namespace conclave::migration
