/// Asks the server, before anything is changed, whether it would allow the writes of a command.
#pragma once

#include "client/shell/copy/node_server.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace conclave::shell {

/// A node of the destination at which the server can be asked about an ACL that no node has yet.
struct existing_node {
    std::string path;
    bool gets_acl = false; ///< the command needs ADMIN there, and otherwise CREATE
};

/// Only the server evaluates ACLs: each question is a *probe*, a transaction that is sure
/// to fail, and whose error shows how far it came. One probe answers for all nodes with the same
/// ACL, and an ACL that grants the permission to all clients needs none.
///
/// Questions are sent in batches, so a refusal may be that of an earlier one. All paths are the
/// server's. Owner: a command.
class permission_check {
public:
    explicit permission_check(node_server& at) : at_(at) {}

    /// The session needs this one permission on the existing node.
    /// @param about  the node that a refusal names
    void require(const std::string& path, std::int32_t needed, const std::string& about);

    /// The server must accept the ACL and the mode of `node`.
    /// @param anchor  an existing node
    void
    require_valid(const node_contents& node, const std::string& anchor, const std::string& about);

    /// The session needs CREATE or DELETE on a node that will have this ACL.
    void require_under(
        const client::acl& entries,
        std::int32_t needed,
        const existing_node& anchor,
        const std::string& about
    );

    /// The session may not list the children of this node, so it must have none.
    void require_leaf(const std::string& path);

    /// Sends the questions if there are enough for a batch.
    [[nodiscard]] outcome<> advance();

    /// Sends all questions. The failure is the first refusal.
    [[nodiscard]] outcome<> finish();

private:
    struct question {
        std::string path;
        std::int32_t needed{};
        std::string about;
    };

    struct probe {
        std::vector<write_step> steps; ///< the last one is the question
        errc refusal{};
        std::string about;
    };

    /// False if the answer is known, or asked for already.
    [[nodiscard]] bool is_new(const client::acl& entries, std::int32_t needed);

    [[nodiscard]] outcome<> make_probes();
    [[nodiscard]] outcome<> send_probes();

    node_server& at_;
    std::vector<question> questions_;
    std::vector<probe> probes_;
    std::set<bytes> asked_; ///< permissions with their ACLs
    std::size_t asked_size_ = 0;
    bool has_asked_for_ttl_ = false;
};

} // namespace conclave::shell
