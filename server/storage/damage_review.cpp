#include "server/storage/damage_review.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/state_check.hpp"
#include "server/disk/store/reading/idle_checkpoint.hpp"
#include "server/storage/history_copy.hpp"

#include <conclave/log_line.hpp>

namespace conclave {

namespace {

/// Only the digest of nodes and keys may overrule a checksum. It would miss a lost or changed row
/// in most other tables.
void read_rows_outside_digest(const rows::table_reader& tables) {
    for (const rows::table each : rows::all_tables) {
        if (!rows::holds_values(each)) {
            tables.scan(each, {}, [](bytes_view /*key*/, bytes_view /*value*/) { return true; });
        }
    }
}

/// This also notices a file that has lost its newest commits.
void compare_history(const rows::table_reader& tables, const std::optional<bytes>& copy) {
    if (!copy || *copy != tables.get(rows::table::meta, replica::history_key).value_or("")) {
        throw rows::corrupt_state{
            rows::table::meta, replica::history_key, "its copy is missing or differs"};
    }
}

/// Returns whether the checksums of a sound checkpoint are right.
result<bool, store::store_error> prove_checkpoint(
    const std::filesystem::path& checkpoint, const std::function<void()>& on_progress
) {
    using store::idle_checkpoint;
    using enum idle_checkpoint::checksums;
    const auto examine = [&](idle_checkpoint::checksums sums,
                             auto check) -> result<void, store::store_error> {
        const auto opened = idle_checkpoint::open(checkpoint, on_progress, sums);
        if (!opened) {
            return unexpected{opened.error()};
        }
        return store::catching_damage(checkpoint, [&] { check(**opened); });
    };
    // Opening verifies the headers, the catalog and the free list, which no digest covers either.
    auto proved = examine(used, [&](idle_checkpoint& file) {
        compare_history(file.tables(), read_history_copy(checkpoint));
        read_rows_outside_digest(file.tables());
    });
    if (proved) {
        proved = examine(ignored, [](idle_checkpoint& file) {
            file.verify_pages();
            static_cast<void>(core::check_state(file.tables()));
            file.tables().require_readable();
        });
    }
    if (!proved) {
        return unexpected{proved.error()};
    }
    return examine(used, [](idle_checkpoint& file) { file.verify_pages(); }).has_value();
}

} // namespace

review_result
review_damage(const std::filesystem::path& checkpoint, const std::function<void()>& on_progress) {
    const auto proved = prove_checkpoint(checkpoint, on_progress);
    if (!proved) {
        log(log_level::info, "the checkpoint is still unusable: {}", proved.error().text);
        return proved.error().code == store::store_errc::damaged ? review_result::damaged
                                                                 : review_result::incomplete;
    }
    const bool has_right_sums = *proved;
    if (std::error_code ignored; !has_right_sums) { // the next start reports checksums that stay
        std::filesystem::remove(checkpoint / "data.sums", ignored);
    }
    log(log_level::warning,
        "the rows of {} match their digest, so the server uses them again{}. Check the disk, "
        "unless these files were copied from a running server",
        checkpoint.string(),
        has_right_sums ? "" : " with new checksums");
    return review_result::sound;
}

} // namespace conclave
