/// Whether a copy fits into the quotas that its server enforces.
#pragma once

#include <conclave/extensions.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {

/// Follows the writes of a copy as the server will count them. Paths are the server's.
class quota_check {
public:
    explicit quota_check(const std::vector<quota_room>& quotas);

    /// Call it in the order of the writes.
    void note_write(std::string_view path, std::int64_t count, std::int64_t size);

    void note_deletion(std::string_view path, std::int64_t size);

    /// The prefix of a quota that a write would exceed; nothing if they all fit.
    [[nodiscard]] std::optional<std::string> exceeded(bool deletes_first) const;

private:
    struct gauge {
        std::int64_t room{};
        std::int64_t grown = 0;
        std::int64_t freed = 0;
        std::optional<std::int64_t> peak{}; ///< of `grown`

        void add(std::int64_t growth);
        [[nodiscard]] bool is_exceeded(bool deletes_first) const;
    };

    struct usage {
        gauge count;
        gauge size;
    };

    [[nodiscard]] usage* covering(std::string_view path);

    std::map<std::string, usage, std::less<>> quotas_;
};

} // namespace conclave::shell
