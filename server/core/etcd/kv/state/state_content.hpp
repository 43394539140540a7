/// The parts of `state`. Private to this folder.
#pragma once

#include "server/core/etcd/kv/state/alarm_table.hpp"
#include "server/core/etcd/kv/state/changes.hpp"
#include "server/core/etcd/kv/state/compaction.hpp"
#include "server/core/etcd/kv/state/execution.hpp"
#include "server/core/etcd/kv/state/member_table.hpp"
#include "server/core/etcd/kv/state/order_queue.hpp"
#include "server/core/etcd/kv/state/page_counts.hpp"
#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <optional>

namespace conclave::kv {

class state::content {
public:
    /// Row `state` of table `kv_meta`.
    struct saved_state {
        totals finished;
        compaction::position swept;

        static void fields(auto& archive, auto& row) { archive(row.finished, row.swept); }
    };

    /// Row `progress`: how far the first unfinished order is, if it has changed anything.
    struct saved_progress {
        changes::unfinished changed;
        txn_run::position reached;

        static void fields(auto& archive, auto& row) { archive(row.changed, row.reached); }
    };

    content(rows::write_buffer& rows, std::size_t answer_size_max);

    [[nodiscard]] std::optional<outcome>
    apply(zxid at, const order& what, bool wants_answer, std::size_t& steps);
    [[nodiscard]] std::optional<finished_order> work(std::size_t& steps);
    void save();

    void skip_revisions(std::int64_t count) { changes_.skip_revisions(count); }

    void adopt_access_revision(std::uint64_t revision);

    [[nodiscard]] error adopt(const change& what, bool is_compacted) {
        return changes_.adopt(what, is_compacted);
    }

    [[nodiscard]] bool is_active() const { return is_active_; }

    [[nodiscard]] const totals& finished() const { return changes_.finished(); }

    /// The state that a read sees if it begins now.
    [[nodiscard]] seen_state seen() const {
        return {finished().revision, finished().key_count, finished().compacted};
    }

    [[nodiscard]] rows::write_buffer& tables() { return rows_; }

    [[nodiscard]] const versions& keys() const { return versions_; }

    [[nodiscard]] const lease_table& leases() const { return leases_; }

    [[nodiscard]] const member_table& members() const { return members_; }

    [[nodiscard]] const access_table& access() const { return access_; }

    [[nodiscard]] const alarm_table& alarms() const { return alarms_; }

    [[nodiscard]] const order_queue& unfinished() const { return unfinished_; }

    [[nodiscard]] compaction& history_removal() { return compaction_; }

    [[nodiscard]] page_counts& pages() { return pages_; }

    [[nodiscard]] usage& used() { return usage_; }

private:
    content(
        rows::write_buffer& rows,
        std::size_t answer_size_max,
        const std::optional<saved_state>& saved
    );

    [[nodiscard]] bytes stamp_of_history() const;
    [[nodiscard]] bool pause_for_put(const order& what, bool wants_answer);
    void fetch_for_queued() const;

    /// Carries out an order that takes one step; nothing if it may take more.
    [[nodiscard]] std::optional<outcome> carry_out(const order& what, bool wants_answer);
    [[nodiscard]] outcome put(bytes_view request, bool wants_answer);
    [[nodiscard]] outcome compact(bytes_view request);
    [[nodiscard]] outcome grant(bytes_view request, bool wants_answer);
    [[nodiscard]] outcome set_alarm(bytes_view request);
    [[nodiscard]] outcome publish(bytes_view request);
    [[nodiscard]] outcome change_users(const order& what);
    /// Ends the execution, whose changes can be read from now on.
    [[nodiscard]] outcome finish_running();
    /// Removes the first unfinished order, which is finished.
    [[nodiscard]] finished_order pop(outcome result);

    rows::write_buffer& rows_;
    std::size_t answer_size_max_;
    bool is_active_ = false;
    versions versions_;
    lease_table leases_;
    member_table members_;
    access_table access_;
    alarm_table alarms_;
    usage usage_;
    changes changes_;
    compaction compaction_;
    order_queue unfinished_;
    page_counts pages_;
    std::optional<execution> running_; ///< the first one of `unfinished_`
    bool has_saved_progress_ = false;
};

} // namespace conclave::kv
