#include "server/daemon/damage_review.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/state_check.hpp"
#include "server/daemon/history_copy.hpp"
#include "server/disk/store/idle_checkpoint.hpp"

#include <conclave/log_line.hpp>

namespace conclave {

namespace {

/// The digest does not cover these tables, so only their checksums can show damage.
void read_rows_outside_digest(const rows::table_reader& tables) {
    for (const rows::table each : {rows::table::session, rows::table::expiring}) {
        tables.scan(each, {}, [](bytes_view /*key*/, bytes_view /*value*/) { return true; });
    }
}

/// The digest does not cover this row either. The log verifies its zxid.
void compare_history(const rows::table_reader& tables, const std::optional<bytes>& copy) {
    const bytes_view row = tables.get(rows::table::meta, replica::history_key).value_or("");
    if (copy && zxid_of_history(*copy) == zxid_of_history(row) && *copy != row) {
        throw rows::corrupt_state{rows::table::meta, replica::history_key, "its copy differs"};
    }
}

} // namespace

bool review_damage(
    const std::filesystem::path& checkpoint, const std::function<void()>& on_progress
) {
    using store::idle_checkpoint;
    const auto passes = [&](function_ref<void()> check) {
        return store::catching_damage(checkpoint, check).has_value();
    };
    bool has_right_sums = false;
    if (const auto summed = idle_checkpoint::open(checkpoint, on_progress)) {
        if (!passes([&] { read_rows_outside_digest((*summed)->tables()); })) {
            return false;
        }
        has_right_sums = passes([&] { (*summed)->verify_pages(); });
    }
    const auto plain =
        idle_checkpoint::open(checkpoint, on_progress, idle_checkpoint::checksums::ignored);
    const auto prove = [&] {
        rows::table_reader& tables = (*plain)->tables();
        (*plain)->verify_pages();
        compare_history(tables, read_history_copy(checkpoint));
        static_cast<void>(core::check_state(tables));
        tables.require_readable();
    };
    if (!plain || !passes(prove)) {
        return false;
    }
    if (std::error_code ignored; !has_right_sums) { // the next start reports checksums that stay
        std::filesystem::remove(checkpoint / "data.sums", ignored);
    }
    log(log_level::warning,
        "the rows of {} match their digest, so the server uses them again{}. Check the disk, "
        "unless these files were copied from a running server",
        checkpoint.string(),
        has_right_sums ? "" : " with new checksums");
    return true;
}

} // namespace conclave
