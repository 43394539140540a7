#include "server/etcd_program/directory/member_folder.hpp"

#include "server/daemon/etcd_guard.hpp"
#include "server/etcd_program/directory/member_record.hpp"

#include <conclave/log_line.hpp>

#include <array>
#include <fstream>

namespace conclave::as_etcd {

namespace fs = std::filesystem;

namespace {

constexpr std::array files_beside_the_store{"conclave-forced", "conclave-member", "last-backup"};

/// The same text for all spellings of a directory, with a slash at its end.
std::string resolved(const fs::path& directory) {
    return fs::weakly_canonical(fs::absolute(directory)) / "";
}

} // namespace

member_folder::member_folder(fs::path data_directory, const fs::path& log_directory)
    : root_(std::move(data_directory)) {
    // The manual of 0.3.0 repeats an import by moving `conclave` away, which leaves the record.
    is_beside_ = fs::exists(root_ / "conclave") ||
                 (fs::exists(record_file(root_)) && etcd_guard::has_database(path_) &&
                  !fs::exists(path_ / "conclave"));
    if (resolved(log_directory) != resolved(root_) && resolved(log_directory) != resolved(home())) {
        other_log_ = log_directory;
    }
}

void member_folder::undo_move() const {
    if (!is_beside_) {
        return;
    }
    for (const char* const name : files_beside_the_store) {
        if (fs::exists(path_ / name) && !fs::exists(root_ / name)) {
            etcd_guard::move(path_ / name, root_ / name);
        }
    }
    // Release 0.3.0 cannot start beside the present guard. Its own guard is a file `snap`.
    if (const fs::path guard = etcd_guard::database_in(path_); fs::is_directory(guard)) {
        std::error_code ignored; // a folder with other files stays
        for (const fs::path& each : {guard / "README", guard / "README.new", guard}) {
            fs::remove(each, ignored);
        }
        if (fs::remove(path_ / "snap", ignored)) {
            std::ofstream{path_ / "snap"}.close();
        }
    }
}

void member_folder::discard_import() const {
    fs::remove_all(log_directory() / "conclave");
    fs::remove_all(home() / "conclave");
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

void member_folder::complete_layout() {
    if (const char* const obstacle = is_beside_ ? obstacle_to_move() : nullptr) {
        return log(
            log_level::info, "the data stay in {}/conclave, because {}", root_.string(), obstacle
        );
    }
    try {
        if (is_beside_) {
            return move_in();
        }
        fs::remove(record_file(root_)); // a leftover would put the next import beside `member`
        if (!fs::exists(etcd_guard::mark_in(path_))) {
            etcd_guard::install(path_, etcd_log());
        }
    } catch (const std::runtime_error& problem) {
        is_beside_ = is_beside_ && fs::exists(root_ / "conclave"); // only a sync may have failed
        undo_move();
        log(log_level::warning,
            "cannot complete the folder {}: {}. The member serves its data in {}/conclave, and "
            "tries again at its next start",
            path_.string(),
            problem.what(),
            home().string());
    }
}

/// Returns null if the data can move.
const char* member_folder::obstacle_to_move() const {
    // The manual of 0.3.0 tells operators to delete `member` once the migration is final.
    if (etcd_guard::has_database(path_) || etcd_guard::has_log(path_ / "wal")) {
        return resolved(log_directory()).starts_with(resolved(path_))
                   ? "the folder member still has the files of etcd. Do not delete that folder: "
                     "--wal-dir keeps the live log in it"
                   : "the folder member still has the files of etcd, which you may delete";
    }
    if (resolved(log_directory()) == resolved(path_) ||
        resolved(log_directory()).starts_with(resolved(root_ / "conclave"))) {
        return "a move into the folder member would collide with --wal-dir";
    }
    return fs::is_symlink(root_ / "conclave") ? "that is a symbolic link" : nullptr;
}

/// All that needs free space comes first, and `undo_move` reverts it. The last rename decides.
void member_folder::move_in() {
    etcd_guard::install(path_, etcd_log());
    for (const char* const name : files_beside_the_store) {
        if (fs::exists(root_ / name)) {
            etcd_guard::move(root_ / name, path_ / name);
        }
    }
    if (fs::exists(root_ / "conclave")) { // it was set aside if the member was reset
        etcd_guard::move(root_ / "conclave", path_ / "conclave");
        log(log_level::warning,
            "the data were moved from {0}/conclave to {0}/member/conclave. As with etcd, deleting "
            "the folder member now deletes them",
            root_.string());
    }
    is_beside_ = false;
}

bool member_folder::has_own_data() const {
    return fs::exists(home() / "conclave") && !fs::is_empty(home() / "conclave");
}

} // namespace conclave::as_etcd
