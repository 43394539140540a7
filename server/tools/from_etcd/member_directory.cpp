#include "server/tools/from_etcd/member_directory.hpp"

#include "server/tools/from_etcd/mapped_file.hpp"

#include <conclave/text.hpp>

#include <fstream>
#include <set>

namespace conclave::migration {

namespace {

namespace fs = std::filesystem;

/// The names begin with a number of fixed width, so the newest file comes last.
std::set<fs::path>
files_in(const fs::path& directory, std::string_view extension, std::error_code& failed) {
    std::set<fs::path> files;
    for (const fs::directory_entry& each : fs::directory_iterator{directory, failed}) {
        if (each.path().extension() == extension && !each.is_directory(failed)) {
            files.insert(each.path());
        }
    }
    return files;
}

} // namespace

etcd_log read_log(const fs::path& directory, std::uint64_t applied_index) {
    std::error_code failed;
    const std::set<fs::path> files = files_in(directory, ".wal", failed);
    if (files.empty()) {
        refuse(
            "cannot read the write-ahead log of etcd in {}: {}. If etcd ran with --wal-dir, name "
            "that directory after its data directory. --snapshot-only imports the database alone, "
            "which may lack the last writes",
            directory.string(),
            failed ? failed.message() : "there is no .wal file"
        );
    }
    etcd_log log{applied_index};
    for (const fs::path& each : files) {
        reading(each, [&] { log.read(mapped_file{each}.content(), each == *files.rbegin()); });
    }
    return log;
}

bool log_tail::advance() {
    std::error_code failed;
    const std::set<fs::path> files = files_in(directory_, ".wal", failed);
    if (file_.empty()) {
        for (const fs::path& each : files) { // the name ends in the index of its first entry
            const std::string name = each.stem();
            const auto first = text::to_number<std::uint64_t>(name.substr(name.find('-') + 1), 16);
            file_ = first && *first <= applied_index_ ? each : file_;
        }
    }
    for (auto at = files.find(file_); at != files.end(); file_ = *at, offset_ = 0) {
        std::ifstream file{file_, std::ios::binary};
        if (const bool is_whole = log_.read_on(file, offset_); !is_whole || ++at == files.end()) {
            return is_whole;
        }
    }
    refuse(
        "cannot read the write-ahead log of etcd in {}: {}; give --data-dir and --wal-dir as etcd "
        "has them",
        directory_.string(),
        failed ? failed.message() : "a file is missing"
    );
}

std::optional<fs::path> newest_raft_snapshot(const fs::path& database) {
    const fs::path folder = database.parent_path();
    std::error_code ignored; // the database in that folder was read
    const std::set<fs::path> files =
        folder.filename() == "snap" ? files_in(folder, ".snap", ignored) : std::set<fs::path>{};
    return files.empty() ? std::nullopt : std::optional{*files.rbegin()};
}

} // namespace conclave::migration
