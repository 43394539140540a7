/// Carries out an order that may take many steps.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/changes.hpp"
#include "server/core/etcd/kv/state/lease_revocation.hpp"
#include "server/core/etcd/kv/state/outcome.hpp"
#include "server/core/etcd/kv/state/range_deletion.hpp"
#include "server/core/etcd/kv/state/txn_run.hpp"
#include "server/core/rows/stepwise_growth.hpp"

#include <conclave/types.hpp>

#include <optional>
#include <variant>

namespace conclave::kv {

/// A DeleteRange, a Txn or a LeaseRevoke. It must not move, because its parts refer to each other.
class execution {
public:
    /// @param what  must be valid as long as this, or until `on_request_moved`
    /// @param answer_size_max  0: no client waits for the answer
    /// @param from  where it continues after a restart
    execution(
        const order& what,
        std::size_t answer_size_max,
        rows::write_buffer& rows,
        changes& to,
        std::optional<txn_run::position> from = {}
    );
    execution(const execution&) = delete;
    execution& operator=(const execution&) = delete;

    /// @return true once it is finished
    [[nodiscard]] bool work(std::size_t& steps);

    /// Precondition: it is finished.
    [[nodiscard]] outcome take_outcome() { return std::move(outcome_); }

    /// The bytes of the request have been copied to another place.
    void on_request_moved(bytes_view to);

    /// Where it would continue after a restart; nothing: at its beginning.
    [[nodiscard]] std::optional<txn_run::position> reached() const;

private:
    using position = txn_run::position;

    void begin_deletion(std::optional<position> from);
    void begin_txn(std::optional<position> from);
    void begin_revocation(std::optional<position> from);
    [[nodiscard]] bool work_on_part(bytes* answer, std::size_t& steps);
    void limit_answer();

    versions versions_;
    lease_table leases_;
    changes& changes_;
    bytes_view encoded_request_;
    std::variant<std::monostate, delete_range_request, txn_request> request_;
    std::variant<std::monostate, range_deletion, txn_run, lease_revocation> part_;
    std::size_t answer_size_max_;
    bool wants_answer_;
    bool is_answer_too_large_ = false;
    outcome outcome_;
    rows::stepwise_growth growth_; ///< of the answer
};

} // namespace conclave::kv
