#include "server/tools/zookeeper_scripts/log_records.hpp"

#include <conclave/jute.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

namespace conclave::zookeeper_scripts {

namespace {

constexpr std::int32_t log_magic = 0x5a4b4c47; // "ZKLG"
constexpr char end_of_record = 'B';

} // namespace

bool log_header::is_valid() const {
    return magic == log_magic;
}

std::string log_header::describe() const {
    return fmt::format(
        "ZooKeeper Transactional Log File with dbid {} txnlog format version {}\n",
        database,
        version
    );
}

std::int64_t log_record::computed_checksum() const {
    const auto* const octets = reinterpret_cast<const unsigned char*>(transaction.data());
    return static_cast<std::int64_t>(::adler32_z(1, octets, transaction.size()));
}

log_header log_records::read_header() {
    log_header header;
    header.magic = in_.number<std::int32_t>();
    header.version = in_.number<std::int32_t>();
    header.database = in_.number<std::int64_t>();
    return header;
}

std::optional<log_record> log_records::next() {
    log_record found;
    found.checksum = in_.number<std::int64_t>();
    found.transaction = bytes{in_.buffer().value_or(bytes_view{})};
    if (in_.is_cut_off() || (in_.ok() && found.transaction.empty())) {
        return std::nullopt;
    }
    if (!in_.ok()) {
        throw std::runtime_error{in_.problem()};
    }
    const bytes_view mark = in_.take(1);
    if (!in_.ok() || mark.front() != end_of_record) {
        throw std::runtime_error{"Last transaction was partial."};
    }
    return found;
}

log_copy::log_copy(std::string path, const std::string& source) : path_(std::move(path)) {
    const auto mode = static_cast<mode_t>(std::filesystem::status(source).permissions());
    const int created =
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, (mode & DEFFILEMODE) | S_IWUSR);
    if (created >= 0) {
        ::close(created);
        out_.open(path_, std::ios::binary | std::ios::trunc);
    }
    if (!out_.is_open()) {
        throw std::runtime_error{
            fmt::format("{} cannot be written: {}", path_, std::strerror(errno))};
    }
}

log_copy::~log_copy() {
    if (!is_finished_) {
        out_.close();
        std::remove(path_.c_str());
    }
}

void log_copy::write(const log_header& header) {
    bytes encoded;
    jute::writer{encoded}(header);
    out_ << encoded;
}

void log_copy::write(const log_record& record) {
    bytes encoded;
    jute::writer{encoded}(record.checksum, record.transaction);
    out_ << encoded << end_of_record;
}

void log_copy::finish() {
    out_.close();
    if (!out_) {
        throw std::runtime_error{
            fmt::format("{} cannot be written: {}", path_, std::strerror(errno))};
    }
    is_finished_ = true;
}

} // namespace conclave::zookeeper_scripts
