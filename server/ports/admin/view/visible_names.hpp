/// The names of znodes and keys that a diagnostic may show to a caller.
#pragma once

#include "server/core/access/names.hpp"
#include "server/core/server.hpp"

#include <map>

namespace conclave::admin {

class server_view;

/// Core thread only. It remembers the ACLs that it has read, so it must not outlive one question
/// or slice.
class visible_names {
public:
    /// Both must outlive this.
    visible_names(const server_view& view, const access::caller& by);

    /// See `access::visible_part`.
    [[nodiscard]] bytes part_of(bytes_view path);

    [[nodiscard]] bool shows(bytes_view path) { return part_of(path) == path; }

    [[nodiscard]] bool shows_keys() const { return shows_keys_; }

private:
    [[nodiscard]] access::listing list(bytes_view parent) const;

    const zookeeper::service& service_;
    const access::caller& by_;
    bool shows_nodes_;
    bool shows_keys_;
    std::map<bytes, access::listing, std::less<>> listings_;
};

} // namespace conclave::admin
