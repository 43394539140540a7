/// Remembers across restarts what a member knows before it has all of its first data.
#pragma once

#include <filesystem>

namespace conclave {

/// Two empty files in the folder `conclave`, which need no free block on a full disk. The startup
/// plan reads them.
class new_member_mark {
public:
    static constexpr const char* incomplete_name = "incomplete";
    static constexpr const char* met_data_name = "met-data";

    explicit new_member_mark(const std::filesystem::path& data_directory)
        : folder_(data_directory / "conclave") {}

    /// The member has no data yet. Logs a warning if the file cannot be made durable.
    void set() const;

    /// The member has met a server with data. This waits for the disk, which delays no client,
    /// because an empty server serves none.
    void set_data_met() const;

    /// Removes both files. This waits for the disk.
    /// @throws std::runtime_error if one of them stays
    void remove() const;

private:
    void create(const char* name, const char* advice) const;

    std::filesystem::path folder_;
};

} // namespace conclave
