#include "server/disk/log/log_relocation.hpp"

#include "server/disk/log/segment_format.hpp"
#include "server/disk/log/segment_list.hpp"
#include "server/disk/log/small_file.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::txnlog {

namespace {

/// In Conclave's own folder in dataDir. Both name a directory in a dataLogDir: where the log is,
/// and where a whole copy of it is while the old one is removed.
const std::string place_note_name = "log-place";
const std::string move_note_name = "log-moved";

const std::string copy_suffix = ".copy";
constexpr std::size_t portion_size = std::size_t{1} << 20;

/// The first line of a note; empty if there is none.
std::string read_note(file_system& files, const std::string& folder, const std::string& name) {
    const bytes text = read_small_file(files, join_path(folder, name)).value_or(bytes{});
    return text.substr(0, text.find('\n'));
}

void remove_durably(file_system& files, const std::string& directory, const std::string& name) {
    const std::string path = join_path(directory, name);
    const std::error_code error = files.remove(path);
    if (error != std::errc::no_such_file_or_directory) {
        must(error, path);
    }
    must(files.sync_directory(directory), directory);
}

bool holds_log(
    file_system& files, const std::string& directory, const std::optional<unique_id>& storage
) {
    const segment_list found = list_segments(files, directory, storage);
    return found.outcome == verdict::clean && !found.segments.empty();
}

/// Durable but for its name.
void copy_file(file_system& files, const std::string& from, const std::string& to) {
    const std::unique_ptr<file> source = must(files.open(from, open_mode::read), from);
    const std::unique_ptr<file> target = must(files.open(to, open_mode::create), to);
    const std::uint64_t size = must(source->size(), from);
    bytes buffer;
    for (std::uint64_t offset = 0; offset < size;) {
        const bytes_view portion = must(source->read_at(offset, portion_size, buffer), from);
        if (portion.empty()) {
            refuse(from, std::make_error_code(std::errc::io_error));
        }
        must(target->write_at(offset, portion), to);
        offset += portion.size();
    }
    must(target->sync_data(), to);
}

/// Copies have names of their own until all of them are there.
void copy_segments(file_system& files, const std::string& from, const std::string& to) {
    for (const std::string& name : must(files.list(to), to)) {
        if (name.ends_with(copy_suffix)) {
            remove_durably(files, to, name); // of an earlier attempt
        }
    }
    for (const std::string& name : must(files.list(from), from)) {
        if (parse_segment_name(name)) {
            copy_file(files, join_path(from, name), join_path(to, name + copy_suffix));
        }
    }
    must(files.sync_directory(to), to);
}

bool is_of_log(const std::string& name) {
    return parse_segment_name(name) || name == prepared_segment_name;
}

} // namespace

void finish_log_move(file_system& files, const std::string& folder) {
    const std::string to = read_note(files, folder, move_note_name);
    if (to.empty()) {
        return;
    }
    for (const std::string& name : must(files.list(to), to)) {
        if (name.ends_with(copy_suffix)) {
            const std::string final_name = name.substr(0, name.size() - copy_suffix.size());
            must(files.rename(join_path(to, name), join_path(to, final_name)), to);
        }
    }
    must(files.sync_directory(to), to);
    if (!holds_log(files, to, std::nullopt)) {
        throw data_directory_error{fmt::format(
            "the transaction log was being moved to {}, but it is not there; nothing was changed; "
            "mount the volume of that directory, then start again",
            to
        )};
    }
    write_small_file(files, folder, place_note_name, to + "\n");
    const std::string from = join_path(folder, log_folder);
    for (const std::string& name : must(files.list(from), from)) {
        if (is_of_log(name)) {
            remove_durably(files, from, name);
        }
    }
    remove_durably(files, folder, std::string{reserve_name});
    remove_durably(files, folder, move_note_name);
}

void move_log_out_of_data_directory(file_system& files, const log_places& where) {
    const std::string from = join_path(where.folder, log_folder);
    const bool was_elsewhere = !read_note(files, where.folder, place_note_name).empty();
    if (from == where.log || was_elsewhere || !holds_log(files, from, where.storage) ||
        !list_segments(files, where.log, std::nullopt).segments.empty()) {
        return;
    }
    log(log_level::info, "moving the transaction log from {} to {}", from, where.log);
    copy_segments(files, from, where.log);
    write_small_file(files, where.folder, move_note_name, where.log + "\n");
    finish_log_move(files, where.folder);
}

std::string find_log(
    file_system& files, const std::string& data_directory, const std::string& log_data_directory
) {
    const std::string folder = join_path(data_directory, data_folder);
    const std::string inner = join_path(folder, log_folder);
    const std::string configured =
        log_data_directory.empty()
            ? inner
            : join_path(join_path(log_data_directory, data_folder), log_folder);
    if (!list_segments(files, configured, std::nullopt).segments.empty()) {
        return configured;
    }
    const std::string noted = read_note(files, folder, place_note_name);
    if (!noted.empty()) {
        return log_data_directory.empty() ? noted : configured;
    }
    return holds_log(files, inner, std::nullopt) ? inner : configured; // the next start moves it
}

void note_log_place(file_system& files, const log_places& where) {
    const bool is_inside = where.log == join_path(where.folder, log_folder);
    const std::string place = is_inside ? std::string{} : where.log;
    if (read_note(files, where.folder, place_note_name) == place) {
        return;
    }
    if (is_inside) {
        remove_durably(files, where.folder, place_note_name);
    } else {
        write_small_file(files, where.folder, place_note_name, place + "\n");
    }
}

bool holds_earlier_log(
    file_system& files, const std::string& directory, const data_identity& identity
) {
    const auto is_earlier = [&](const std::optional<segment_head>& head) {
        return head && head->cluster == identity.cluster && head->storage != identity.storage;
    };
    return std::ranges::any_of(list_segments(files, directory, std::nullopt).heads, is_earlier);
}

std::string find_log_elsewhere(file_system& files, const log_places& where) {
    const std::string place = read_note(files, where.folder, place_note_name);
    const bool is_found =
        !place.empty() && place != where.log && holds_log(files, place, where.storage);
    return is_found ? place : std::string{};
}

} // namespace conclave::txnlog
