/// All versions of all keys of etcd clients: a slow and simple implementation of what reads see.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::ensemble {

/// A key from a revision on, until its next version.
struct key_version {
    std::int64_t since{}; ///< revision
    std::int64_t created{};
    std::int64_t version{}; ///< 0: the key does not exist
    std::int64_t lease{};
    std::shared_ptr<const bytes> value;

    [[nodiscard]] bool exists() const { return version != 0; }
};

struct key_event {
    bytes_view key;
    key_version now;
};

/// As the end of a range: all keys from its beginning on.
inline constexpr bytes_view open_end{"\0", 1};

/// A range as requests name it: `range_end` is empty for one key, or `open_end`.
[[nodiscard]] bool is_in_range(bytes_view key, bytes_view range_end, bytes_view candidate);

class key_versions {
public:
    /// Adds a version, and the event that watches get.
    void write(bytes_view key, key_version now);

    /// The key as it was at that revision; null if it did not exist.
    [[nodiscard]] const key_version* find(bytes_view key, std::int64_t revision) const;

    /// `newest`: the revision that is read if the request names none. The answer has no header, and
    /// views of this object, which stay valid.
    [[nodiscard]] kv::range_response
    range(const kv::range_request& asked, std::int64_t newest) const;

    [[nodiscard]] bool
    satisfy(const std::vector<kv::compare>& conditions, std::int64_t revision) const;

    /// The keys that are attached to the lease.
    [[nodiscard]] std::set<bytes_view> keys_of(std::int64_t lease, std::int64_t revision) const;

    /// In the order of the history.
    [[nodiscard]] const std::vector<key_event>& events() const { return events_; }

    /// Index of the first event from that revision on.
    [[nodiscard]] std::size_t first_event(std::int64_t revision) const;

    /// The key as it was at the revision before the event, as watches show it.
    [[nodiscard]] std::optional<kv::key_value> before(const key_event& which) const;

    /// Bytes of the keys that exist, with their values.
    [[nodiscard]] std::int64_t live_size() const { return live_size_; }

    /// Bytes of all changes, with more overhead for each than a server counts.
    [[nodiscard]] std::int64_t written_size() const { return written_size_; }

private:
    [[nodiscard]] bool satisfy(const kv::compare& condition, std::int64_t revision) const;

    std::map<bytes, std::vector<key_version>, std::less<>> keys_;
    std::vector<key_event> events_;
    std::int64_t live_size_ = 0;
    std::int64_t written_size_ = 0;
};

} // namespace conclave::ensemble
