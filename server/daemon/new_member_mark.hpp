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

    /// Removes the mark otherwise. After a failure, it stays set.
    void keep_if(bool is_new);

private:
    std::filesystem::path file_;
    bool is_set_ = false;
};

} // namespace conclave
