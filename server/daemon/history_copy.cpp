#include "server/daemon/history_copy.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/checked_row.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <array>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace conclave {

void write_history_copy(const std::filesystem::path& checkpoint, bytes_view row) {
    const std::filesystem::path file = checkpoint / "history";
    const bool is_new = ::access(file.c_str(), F_OK) != 0;
    // Overwriting needs no new space, which truncating would.
    if (const int descriptor = ownership::open_or_create(file, O_WRONLY, 0600); descriptor >= 0) {
        const bytes content = rows::encode_checked(row);
        [[maybe_unused]] const bool is_written =
            ::write(descriptor, content.data(), content.size()) >= 0 &&
            ::ftruncate(descriptor, static_cast<off_t>(content.size())) == 0 &&
            ::fdatasync(descriptor) == 0;
        ::close(descriptor);
    }
    if (is_new) {
        static_cast<void>(txnlog::posix_file_system{}.sync_directory(checkpoint));
    }
}

std::optional<bytes> read_history_copy(const std::filesystem::path& checkpoint) {
    std::ifstream file{checkpoint / "history", std::ios::binary};
    bytes content;
    for (std::array<char, 4096> part{}; file.read(part.data(), part.size()).gcount() != 0;) {
        content.append(part.data(), static_cast<std::size_t>(file.gcount()));
    }
    try {
        return rows::decode_checked<bytes>(rows::table::meta, {}, content);
    } catch (const rows::corrupt_state&) {
        return std::nullopt;
    }
}

zxid zxid_of_history(bytes_view row) {
    const std::optional<replica::history_row> read = replica::decode_history_row(row);
    return read ? read->applied.at.at : zxid{};
}

} // namespace conclave
