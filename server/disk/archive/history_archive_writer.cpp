#include "server/disk/archive/history_archive_writer.hpp"

#include <conclave/checksum.hpp>
#include <conclave/jute.hpp>

namespace conclave::archive {

void history_archive_writer::append(bytes& out, bytes_view part) {
    checksum_ = crc32c(part, checksum_);
    out += part;
    jute::writer{out}(checksum_);
}

history_archive_writer::history_archive_writer(bytes& out, zxid behind, history_content of) {
    bytes head{history_magic};
    jute::writer{head}(static_cast<std::int32_t>(of), behind);
    append(out, head);
}

void history_archive_writer::add(bytes& out, bytes_view entry) {
    bytes part;
    jute::writer{part}(entry);
    append(out, part);
}

void history_archive_writer::end(bytes& out, zxid last) {
    bytes part;
    jute::writer{part}(history_end_mark, last);
    append(out, part);
}

} // namespace conclave::archive
