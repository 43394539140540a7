#include "server/tools/from_etcd/key_restore.hpp"

#include "server/disk/archive/key_snapshot.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/new_directory.hpp"
#include "server/tools/maintenance/progress.hpp"

namespace conclave::migration {

bool is_key_snapshot(const std::filesystem::path& file) {
    return beginning_of(file).starts_with(archive::key_snapshot_signature);
}

std::string restore_key_snapshot(
    const std::filesystem::path& file,
    const maintenance::data_place& into,
    std::int64_t skipped_count
) {
    const mapped_file mapped{file};
    new_directory directory{into};
    maintenance::progress& shown = maintenance::progress::current();
    shown.begin("loading the snapshot", static_cast<std::int64_t>(mapped.content().size()));
    const auto put = [&](rows::table in, bytes_view key, bytes_view value) {
        directory.put(in, key, value);
        shown.advance(static_cast<std::int64_t>(key.size() + value.size()));
    };
    if (const auto read = archive::read_key_snapshot(mapped.content(), put); !read) {
        refuse("cannot restore {}: {}", file.string(), read.error());
    }
    directory.flush(); // the checksums of rows are compared when they come from the disk
    shown.begin("verifying every key and the digest");
    key_copy& copy = directory.keys();
    copy.state().check_rows([&] { shown.stop_if_interrupted(); });
    const std::int64_t revision = copy.state().revision();
    if (skipped_count > 0) {
        copy.compact(revision + skipped_count);
    }
    copy.note(fmt::format("the snapshot is of revision {}, and holds no znodes", revision));
    return "restored " + directory.finish(secret_origin::content);
}

} // namespace conclave::migration
