/// Reads and copies the records of a transaction log without a look at their contents.
#pragma once

#include "server/tools/maintenance/archive_reader.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <fstream>
#include <optional>
#include <string>

namespace conclave::zookeeper_scripts {

struct log_header {
    std::int32_t magic{};
    std::int32_t version{};
    std::int64_t database{};

    static void fields(auto& archive, auto& record) {
        archive(record.magic, record.version, record.database);
    }

    [[nodiscard]] bool is_valid() const;

    /// ZooKeeper's first line about a log.
    [[nodiscard]] std::string describe() const;
};

struct log_record {
    std::int64_t checksum{}; ///< as the file has it
    bytes transaction;

    [[nodiscard]] std::int64_t computed_checksum() const;
};

class log_records {
public:
    explicit log_records(maintenance::octet_source& from) : in_(from) {}

    [[nodiscard]] log_header read_header();

    /// Nothing at the end: the file ends, or the zeros of the preallocated part begin.
    /// @throws std::runtime_error if the file cannot be read, or the last record is incomplete
    [[nodiscard]] std::optional<log_record> next();

private:
    maintenance::archive_reader in_;
};

/// A new file for a copy. It is removed again unless `finish` has succeeded.
class log_copy {
public:
    /// The file gets at most the permissions of `source`.
    /// @throws std::runtime_error if the file cannot be created
    log_copy(std::string path, const std::string& source);
    ~log_copy();
    log_copy(const log_copy&) = delete;
    log_copy& operator=(const log_copy&) = delete;

    void write(const log_header& header);
    void write(const log_record& record);

    /// @throws std::runtime_error if a part was not written, for example because the disk is full
    void finish();

private:
    std::string path_;
    std::ofstream out_;
    bool is_finished_ = false;
};

} // namespace conclave::zookeeper_scripts
