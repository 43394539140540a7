#include "server/etcd_program/member_folder.hpp"

#include "server/daemon/etcd_guard.hpp"
#include "server/etcd_program/etcd_folder.hpp"
#include "server/etcd_program/private_files.hpp"
#include "server/etcd_program/start_failure.hpp"

#include <conclave/log_line.hpp>

namespace conclave::as_etcd {

namespace fs = std::filesystem;

member_folder::member_folder(fs::path data_directory, const fs::path& log_directory)
    : root_(std::move(data_directory)) {
    if (log_directory != root_ && log_directory != path_) {
        other_log_ = log_directory;
    }
}

std::optional<member_record> member_folder::open(bool joins) {
    if (fs::exists(etcd_guard::database_in(root_)) && !fs::exists(path_)) {
        refuse_start(
            "{} is the folder member of a data directory; give --data-dir the directory above it",
            root_.string()
        );
    }
    if (fs::exists(root_ / "conclave")) {
        move_files_in(joins);
    }
    if (home_ == root_) {
        return read_record(root_);
    }
    std::optional<member_record> record = has_own_data() ? read_record(path_) : std::nullopt;
    if (record && record->state == member_state::importing) {
        discard_import();
    }
    if (!has_own_data()) {
        fs::remove(etcd_guard::mark_in(path_)); // a restore may have replaced the guard
        for (const fs::path& log : {path_ / "wal", etcd_log()}) {
            if (etcd_guard::has_log(log) && !etcd_guard::has_database(path_)) {
                refuse_start(
                    "{} has a log of etcd, but the database {} is missing; put it back, or move "
                    "the log away to begin without data",
                    log.string(),
                    etcd_guard::database_in(path_).string()
                );
            }
        }
        return std::nullopt;
    }
    if (!fs::exists(etcd_guard::mark_in(path_))) {
        check_imported(path_, path_, record);
    }
    guard();
    return record;
}

/// Release 0.3.0 kept its files beside `member`. The data move last, so the next start finishes an
/// interrupted move.
void member_folder::move_files_in(bool joins) {
    if (has_own_data()) {
        refuse_start(
            "{0} has two sets of data, {0}/conclave and {0}/member/conclave; move the unwanted "
            "one away",
            root_.string()
        );
    }
    const auto record = read_record(fs::exists(record_file(root_)) ? root_ : path_);
    etcd_guard::require_unused(root_ / "conclave");
    if (!record && fs::is_directory(etcd_guard::database_in(path_))) {
        refuse_start(
            "{} belongs to a server with a configuration file; start that one with conclaved, or "
            "correct --data-dir",
            root_.string()
        );
    }
    if (record && !fs::exists(path_)) {
        if (joins && record->state == member_state::removed) {
            etcd_guard::set_aside(root_ / "conclave");
            fs::remove(record_file(root_));
            return;
        }
        // After an import, the manual of that release told operators to delete the folder.
        if (record->imported == imported_files{}) {
            refuse_start(
                "{0}/member was removed, but release 0.3.0 has kept the data in {0}/conclave; "
                "move that folder away to begin without data, or run \"mkdir {0}/member\" to "
                "continue with them",
                root_.string()
            );
        }
    }
    if (!record || record->state != member_state::importing) {
        check_imported(path_, root_, record);
        // The manual of that release tells operators to delete `member` after the import.
        if (etcd_guard::has_database(path_) && fs::exists(record_file(root_))) {
            home_ = root_;
            return;
        }
    }
    make_private_directory(path_);
    fs::remove(etcd_guard::mark_in(path_));
    for (const char* const name : {"conclave-forced", "conclave-member", "conclave"}) {
        if (fs::exists(root_ / name)) {
            etcd_guard::move(root_ / name, path_ / name);
        }
    }
    log(log_level::warning,
        "the data were moved from {0}/conclave to {0}/member/conclave. As with etcd, deleting the "
        "folder member now deletes them",
        root_.string());
}

void member_folder::discard_import() const {
    if (!etcd_guard::has_database(path_)) {
        refuse_start(
            "the import of {0}/snap/db was interrupted, and that file is gone; put etcd's files "
            "back, or move {0} away to begin without data",
            path_.string()
        );
    }
    log(log_level::warning, "the last import was interrupted, and begins again");
    fs::remove_all(log_directory() / "conclave");
    fs::remove_all(path_ / "conclave");
}

void member_folder::check_guard() const {
    if (etcd_guard::has_database(path_)) {
        check_imported(path_, path_, std::nullopt);
    }
    if (!etcd_guard::is_intact(path_, etcd_log())) {
        refuse_start(
            "files were deleted or added in {0}/snap or in {1}, but the data are in {0}/conclave. "
            "To reset or restore this member, move the whole folder {0} away first. To continue "
            "with its data, move the added files away, and delete {0}/README",
            path_.string(),
            etcd_log().string()
        );
    }
}

void member_folder::check_empty_start() const {
    if (has_own_data()) {
        return;
    }
    // A first start writes its record before the guard. Release 0.3.0 had a file as its guard.
    const std::optional<member_record> record = read_record(path_);
    const bool has_guard =
        fs::exists(etcd_guard::database_in(path_)) || fs::is_regular_file(path_ / "snap");
    if (fs::exists(path_ / etcd_guard::retired_name) ||
        (record ? record->version != zxid{} : has_guard)) {
        refuse_start(
            "{0} has had data, but {0}/conclave is missing or empty; put that folder back (release "
            "0.3.0 kept it beside member), or move all of "
            "{0} away to begin without data",
            path_.string()
        );
    }
    if (const fs::path log = log_directory() / "conclave"; fs::exists(log)) {
        refuse_start(
            "--wal-dir has the log {}, but its data in {}/conclave are missing; mount them or put "
            "them back, or move the log away to begin without data",
            log.string(),
            path_.string()
        );
    }
}

void member_folder::replace_data(function_ref<void()> fill) const {
    const fs::path log = log_directory() / "conclave";
    const fs::path aside = has_own_data() ? fs::path{} : etcd_guard::set_aside(log);
    try {
        fill();
    } catch (const std::exception&) {
        if (!aside.empty() && !has_own_data()) {
            etcd_guard::move(aside, log);
            conclave::log(log_level::warning, "{} has its name back", log.string());
        }
        throw;
    }
}

bool member_folder::has_own_data() const {
    return fs::exists(home_ / "conclave") && !fs::is_empty(home_ / "conclave");
}

void member_folder::guard() const {
    if (home_ == root_) {
        return;
    }
    if (!fs::exists(etcd_guard::mark_in(path_))) {
        etcd_guard::install(path_, etcd_log());
    }
    check_guard();
}

} // namespace conclave::as_etcd
