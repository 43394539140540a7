#include "server/tools/from_etcd/key_restore.hpp"

#include "server/disk/archive/key_snapshot.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/first_epoch.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/new_directory.hpp"
#include "server/tools/maintenance/progress.hpp"

namespace conclave::migration {

namespace {

void load_rows(bytes_view content, new_directory& directory) {
    maintenance::progress& shown = maintenance::progress::current();
    shown.begin("loading the snapshot", static_cast<std::int64_t>(content.size()));
    const auto put = [&](rows::table in, bytes_view key, bytes_view value) {
        directory.put(in, key, value);
        shown.advance(static_cast<std::int64_t>(key.size() + value.size()));
    };
    if (const auto read = archive::read_key_snapshot(content, put); !read) {
        throw damage{read.error()};
    }
    directory.flush(); // the checksums of rows are compared when they come from the disk
    shown.begin("verifying every key and the digest");
    directory.keys().state().check_rows([&] { shown.stop_if_interrupted(); });
}

void load_database(bytes_view content, new_directory& directory) {
    if (!archive::has_checksum(content)) {
        refuse<damage>(
            "it is truncated or damaged: it does not end with a SHA-256 checksum. For a copy of "
            "member/snap/db, use conclaved import"
        );
    }
    try {
        etcd_database{content}.copy_all(directory.keys());
    } catch (const damage& found) {
        refuse<damage>("it is truncated or damaged: {}", found.what());
    }
}

} // namespace

bool is_key_snapshot(const std::filesystem::path& file) {
    return beginning_of(file).starts_with(archive::key_snapshot_signature);
}

std::string restore_key_snapshot(
    const std::filesystem::path& file,
    const maintenance::data_place& into,
    std::optional<std::int64_t> skipped_count
) {
    const mapped_file mapped{file};
    new_directory directory{into};
    try {
        (is_key_snapshot(file) ? load_rows : load_database)(mapped.content(), directory);
    } catch (const damage& found) {
        refuse("cannot restore {}: {}", file.string(), found.what());
    }
    key_copy& copy = directory.keys();
    const std::int64_t revision = copy.state().revision();
    if (skipped_count.value_or(0) > 0) {
        copy.compact(revision + *skipped_count);
    }
    if (skipped_count != 0) {
        directory.mark_as_restored();
    }
    copy.note(fmt::format("the snapshot is of revision {}, and holds no znodes", revision));
    return "restored " + directory.finish(secret_origin::content, epoch_by_clock());
}

} // namespace conclave::migration
