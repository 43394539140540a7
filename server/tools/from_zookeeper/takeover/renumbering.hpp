/// Relates the ids of ZooKeeper's servers to those of the new servers that replace them.
#pragma once

#include <conclave/server_list.hpp>

#include <map>

namespace conclave::takeover {

/// ZooKeeper accepts ids above `server_id_max`, so the server that replaces one has another id.
class renumbering {
public:
    /// Changes no id.
    renumbering() = default;

    /// Gives each server whose id is too high the lowest free id, in their order. Voters come
    /// first, because an observer may be missing from the files of the other servers.
    explicit renumbering(const server_list& old);

    /// Pairs the servers at the same address, if the id of either one is too high. Resolves names.
    renumbering(const server_list& from, const server_list& to);

    [[nodiscard]] server_id operator()(server_id id) const;
    [[nodiscard]] server_list operator()(const server_list& members) const;

    [[nodiscard]] const std::map<server_id, server_id>& changes() const { return changes_; }

private:
    [[nodiscard]] bool is_free(server_id id, const server_list& among) const;

    std::map<server_id, server_id> changes_;
};

} // namespace conclave::takeover
