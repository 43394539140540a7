/// The whole replicated state without a server around it.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/replica/applied_history.hpp"
#include "server/core/zookeeper/service/znode_state.hpp"

#include <memory>
#include <optional>

namespace conclave::core {

/// The history, the znodes with their sessions, and the keys. Offline tools replay a log or a
/// backup into it; a running server has the same three parts in its replica and its services.
class applied_state {
public:
    /// Continues with the state that `rows` hold; `rows` must outlive this.
    /// `fresh_hash_seed`: for the keys of rows, if there is no state yet.
    /// @throws rows::corrupt_state if a row is damaged
    explicit applied_state(rows::write_buffer& rows, std::uint64_t fresh_hash_seed = 0);

    /// Applies the next committed entry. A write in it is answered by the result. Events go to
    /// `listener`.
    [[nodiscard]] result<zookeeper::write_result, zookeeper::misfit>
    apply(const zab::entry& next, tree::change_listener& listener);

    /// Writes what is kept outside of the rows into them, and hands all changes since the last
    /// checkpoint over to a new one.
    [[nodiscard]] std::shared_ptr<const rows::change_set> freeze();

    /// Writes what is kept outside of the rows into them, as reaching as far as `row` says.
    void save(const replica::history_row& row);

    /// How far the history is applied, with the members at that place.
    [[nodiscard]] const zab::base_state& reached() const { return history_.reached(); }

    [[nodiscard]] const zab::position& last_applied() const { return history_.last_applied(); }

    [[nodiscard]] const zab::membership_state& members() const { return history_.members(); }

    [[nodiscard]] const replica::history_row& history() const { return history_.row(); }

    /// The secret of the ensemble; nothing before its first epoch.
    [[nodiscard]] std::optional<secret> password_key() const { return history_.password_key(); }

    /// Equal on all servers that applied the same entries.
    [[nodiscard]] rows::digest digest() const;

    [[nodiscard]] const zookeeper::znode_state& znodes() const { return znodes_; }

    [[nodiscard]] const tree::tree& nodes() const { return znodes_.nodes(); }

    [[nodiscard]] const kv::state& keys() const { return keys_; }

private:
    rows::write_buffer& rows_;
    zookeeper::znode_state znodes_;
    kv::state keys_;
    replica::applied_history history_;
};

} // namespace conclave::core
