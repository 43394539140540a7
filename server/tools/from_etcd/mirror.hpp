/// Copies a running etcd through its API, and follows it until the switch.
#pragma once

#include "server/tools/from_etcd/following_copy.hpp"
#include "server/tools/from_etcd/mirror_control.hpp"

#include <string>

namespace conclave::migration {

/// Fills the data directory of one `conclaved`, and stops the writes to etcd on request.
class mirror {
public:
    /// @throws refusal if the data directory cannot be used
    mirror(source_settings from, const maintenance::data_place& into, line_printer print);

    /// Runs until a `request_finish` has succeeded. After the first snapshot, it tries again
    /// whenever etcd fails.
    /// @return the report for the operator
    /// @throws refusal, maintenance::interruption; the copy is discarded then
    [[nodiscard]] std::string run();

private:
    [[nodiscard]] finish_mode follow();
    void wait_after(const call_failure& failed);

    [[nodiscard]] std::string finish(finish_mode how);
    void try_resume_writes();

    [[nodiscard]] std::filesystem::path snapshot_path() const {
        return control_.folder() / "snapshot.db";
    }

    etcd_source source_;
    new_directory directory_;
    mirror_control control_;
    line_printer print_;
    following_copy copy_{source_, directory_, snapshot_path(), print_};
    std::string last_line_; ///< is not printed twice in a row
};

} // namespace conclave::migration
