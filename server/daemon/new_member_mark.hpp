/// Remembers across restarts that a member has only a part of its first data.
#pragma once

#include <filesystem>

namespace conclave {

/// The empty file `conclave/incomplete`. Core thread only.
class new_member_mark {
public:
    explicit new_member_mark(const std::filesystem::path& data_directory);

    [[nodiscard]] bool is_set() const { return is_set_; }

    /// Logs a warning if the file cannot be made durable.
    void set();

    /// After a failure, the mark stays set.
    void clear();

private:
    std::filesystem::path file_;
    bool is_set_ = false;
};

} // namespace conclave
