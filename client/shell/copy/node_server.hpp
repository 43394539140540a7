/// The server that znodes are copied from or to: Conclave with its extensions, or any other.
#pragma once

#include "client/protocol/chroot.hpp"
#include "client/shell/copy/write_step.hpp"
#include "client/shell/shell.hpp"

#include <conclave/extensions.hpp>

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

namespace conclave::shell {

struct commit_result {
    std::error_code error;
    std::optional<std::size_t> failed_step; ///< nothing if the request has failed as a whole
};

/// Takes the paths that the server knows, so that a chroot is a znode like any other. Its failures
/// name the paths that the user knows.
///
/// Owner: a command. The shell must outlive it.
class node_server {
public:
    explicit node_server(shell& in);

    /// Finds out whether the server has the extensions, and what it admits at and below `root`. It
    /// also lets the server catch up, so that later reads see every acknowledged write.
    [[nodiscard]] outcome<> learn_limits(const std::string& root);

    /// The state of each node, in their order. Without the extensions, containers and TTL nodes
    /// look persistent.
    [[nodiscard]] std::vector<outcome<node_contents>>
    read(const std::vector<std::string>& paths, bool with_data);

    /// All or none of the steps. Without the extensions, setACL must be the only step.
    [[nodiscard]] commit_result commit(std::span<const write_step> steps);

    /// Several transactions in one round trip.
    [[nodiscard]] std::vector<commit_result>
    commit_all(const std::vector<std::span<const write_step>>& transactions);

    /// Keeps the session alive during local work. It fails after Ctrl-C.
    [[nodiscard]] outcome<> poll();

    [[nodiscard]] connection& session() { return session_; }

    [[nodiscard]] std::string to_server(const std::string& path) const;
    [[nodiscard]] std::string to_user(const std::string& path) const;
    [[nodiscard]] unexpected<failure>
    failed(const std::error_code& why, const std::string& path) const;

    [[nodiscard]] bool shows_modes() const { return limits_.has_value(); }

    [[nodiscard]] bool takes_extensions() const { return limits_ && limits_->is_upgraded; }

    /// "ZooKeeper and ... cannot": the subject of a sentence about a server without the extensions.
    [[nodiscard]] std::string_view without_extensions() const;

    /// Nothing without the extensions.
    [[nodiscard]] const std::optional<get_limits_response>& limits() const { return limits_; }

    /// Bytes of the steps of a transaction that has several.
    [[nodiscard]] std::size_t batch_size_max() const;

private:
    connection& session_;
    client::chroot chroot_;
    std::optional<get_limits_response> limits_;
};

/// True for the znodes that every tree has, and that no client can delete.
[[nodiscard]] bool is_reserved(std::string_view path);

} // namespace conclave::shell
