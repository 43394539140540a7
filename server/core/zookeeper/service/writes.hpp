/// Requests that change something: from the frame of a client to the action of a transaction
/// (zab 4.5).
#pragma once

#include "server/core/entries/transaction.hpp"
#include "server/core/zookeeper/tree/preparation.hpp"

#include <limits>
#include <set>
#include <vector>

#include "conclave/request_info.hpp"

namespace conclave::zookeeper {

using entries::action;
using entries::close_session;
using entries::failure;
using entries::open_session;
using entries::transaction;
using entries::tree_changes;

/// What a write will do, and what its reply must look like.
struct prepared_write {
    action what;
    std::vector<opcode> operations; ///< of a multi: the type of each result
};

/// What does not depend on the request.
struct write_rules {
    bool reconfig_enabled = false;
    std::size_t transaction_size_max = std::numeric_limits<std::size_t>::max();
    std::size_t named_ephemerals_size_max = std::numeric_limits<std::size_t>::max();
    std::size_t row_count_max = std::numeric_limits<std::size_t>::max(); ///< of a multi
    std::size_t held_bytes_per_row = 1; ///< bytes of rewritten nodes that count as one row
    bool is_upgraded = true;            ///< all members have `peer_version_of_extensions`
};

/// The first version of the protocol between servers whose releases know the requests of
/// extensions.hpp, and read `tree::set_metadata`.
inline constexpr std::uint16_t peer_version_of_extensions = 10;

/// True if the body of a multi has one check and nothing else.
[[nodiscard]] bool is_single_check(bytes_view body);

/// True if the action needs `peer_version_of_extensions`.
[[nodiscard]] bool sets_metadata(const action& what);

/// The path of the first change, or of the first named ephemeral; empty if there is none.
[[nodiscard]] bytes_view first_path_of(const action& what);

/// False for a write that cannot be decoded. It changes nothing anywhere, so it takes no zxid; but
/// a multi takes one, as in ZooKeeper 3.9, and counts as whole.
[[nodiscard]] bool is_whole_write(opcode type, bytes_view body);

/// False for the writes that remain possible on a full disk: deletions, also in a multi, the end of
/// a session, and a change of the members.
[[nodiscard]] bool adds_data(opcode type, bytes_view body);

/// Visits the operations of a multi or a multiRead with their records, as far as they are whole.
void for_each_operation(bytes_view body, function_ref<void(opcode type, bytes_view record)> visit);

/// Prepares a multi or the end of a session, in steps. Otherwise like `prepare_write`.
class long_preparation {
public:
    /// @return nothing if the steps did not suffice: call it again, with the same request
    [[nodiscard]] std::optional<prepared_write> work(
        tree::preparation& preparation,
        opcode type,
        bytes_view body,
        const tree::requester& by,
        const write_rules& rules,
        std::size_t& steps
    );

    /// Lets a multi fail as a whole. `work` takes back what it has staged.
    void refuse(errc with);

    /// True if the multi has exceeded `write_rules::row_count_max`.
    [[nodiscard]] bool is_too_costly() const { return is_too_costly_; }

private:
    [[nodiscard]] bool close(
        tree::preparation& preparation,
        session_id which,
        std::size_t named_size_max,
        std::size_t& steps
    );
    [[nodiscard]] bool counts_again(const tree::change& what);
    [[nodiscard]] bool scan(bytes_view body, std::size_t& steps);
    [[nodiscard]] bool try_operations(
        tree::preparation& preparation,
        bytes_view body,
        const tree::requester& by,
        const write_rules& rules,
        std::size_t& steps
    );

    std::size_t size_ = 0; ///< of the record so far

    // Of the end of a session.
    close_session close_;
    bytes last_path_;

    // Of a multi.
    std::size_t offset_ = 0; ///< of the next operation in the body
    bool is_scanned_ = false;
    std::vector<opcode> operations_; ///< as asked for; the tried ones as their results are marked
    tree_changes changes_;
    std::set<bytes> counted_; ///< the subtrees of `counts_again`, each with a slash
    std::size_t row_count_ = 0;
    bool is_too_costly_ = false;
    std::optional<failure> failed_;
};

/// Validates a write other than those of `long_preparation` against the applied state and
/// everything in flight. The effects are staged in `preparation` (begun here); the caller proposes
/// the action and calls `accept`, also for a failure, which has staged nothing.
[[nodiscard]] prepared_write prepare_write(
    tree::preparation& preparation,
    opcode type,
    bytes_view body,
    const tree::requester& by,
    const write_rules& rules
);

/// The type of each result of a multi that succeeded, for a server that did not prepare it itself.
/// `body` is the request's.
[[nodiscard]] std::vector<opcode> multi_result_types(bytes_view body, const tree_changes& prepared);

/// What applying an action answered.
struct write_result {
    errc error = errc::ok;
    std::vector<tree::change_result> changes; ///< one per change of tree_changes
    std::vector<errc> operations;             ///< of a failed multi
};

/// Appends the reply frame of a write that was applied at `at`.
void append_write_reply(
    bytes& out,
    const request_header& header,
    const std::vector<opcode>& operations,
    const write_result& outcome,
    zxid at
);

} // namespace conclave::zookeeper
