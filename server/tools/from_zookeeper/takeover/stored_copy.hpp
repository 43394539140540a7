/// Keeps a verified copy of ZooKeeper's state in a checkpoint that a server can start on.
#pragma once

#include "server/tools/from_zookeeper/takeover/inbox.hpp"
#include "server/tools/from_zookeeper/takeover/learner_protocol.hpp"
#include "server/tools/from_zookeeper/takeover/stored_nodes.hpp"

#include <filesystem>
#include <memory>

namespace conclave::takeover {

/// Identifies a state, so that the copies of several servers can be compared.
struct state_mark {
    zxid at;
    rows::digest sum;
};

/// Changes are in memory until `save`. The saved state is always that after one whole transaction,
/// so ZooKeeper can send the rest again after a crash.
///
/// Members throw `refusal` if the checkpoint cannot be used, and `rows::corrupt_state`. An error
/// that they return means that the copy differs from ZooKeeper, and must not be saved.
class stored_copy {
public:
    /// Returns null if `directory` holds no copy that can be continued.
    [[nodiscard]] static std::unique_ptr<stored_copy> open(const std::filesystem::path& directory);

    /// Replaces what is in `directory`. The copy is fuzzy until `on_linked`.
    [[nodiscard]] static std::unique_ptr<stored_copy>
    load(const std::filesystem::path& directory, const event::snapshot& from);

    /// Applies the next transaction and, if `verifies`, compares the digest that it carries.
    /// Transactions that the copy has already are skipped.
    /// @throws refusal if the transaction is of an unknown kind
    [[nodiscard]] result<void, std::string>
    apply(const maintenance::zookeeper_transaction& next, bool verifies);

    /// All transactions that the leader of this epoch has committed so far are applied.
    [[nodiscard]] result<void, std::string> on_linked(epoch of_leader);

    /// Says since when the digests differ; empty if the newest one has matched. A leader predicts
    /// its digests and errs now and then, as its own servers report too. A digest covers the whole
    /// tree, so one that matches clears the earlier ones.
    [[nodiscard]] const std::string& mismatch() const { return mismatch_; }

    /// Describes where the copy comes from; the text is saved with it.
    void set_origin(std::string text);

    [[nodiscard]] const std::string& origin() const { return row_.origin; }

    /// Does nothing while the copy is fuzzy or has a mismatch.
    void save();

    /// True if the unsaved changes should not grow any more.
    [[nodiscard]] bool has_many_changes() const;

    /// Turns the copy into the checkpoint of a server, in one commit whose cost does not depend on
    /// the size of the tree. It cannot be continued afterwards.
    void seal();

    [[nodiscard]] copy_position position() const { return {nodes_.last(), row_.position.followed}; }

    /// The highest zxid that clients may have seen. A new leader shows counter 0 of its epoch.
    [[nodiscard]] zxid reached() const;

    [[nodiscard]] state_mark current_mark();

    /// The state at the newest zxid whose counter is a multiple of 256.
    [[nodiscard]] const state_mark& round_mark() const { return round_mark_; }

    [[nodiscard]] const stored_nodes& nodes() const { return nodes_; }

    /// The number of ZooKeeper's digests that have matched.
    [[nodiscard]] std::int64_t verified_count() const { return row_.verified_count; }

private:
    /// The row `takeover` of the table `meta` (docs/formats/takeover.md).
    struct progress_row {
        copy_position position;
        std::int64_t time_ms = 0;
        std::int64_t verified_count = 0;
        node_totals totals;
        std::string origin;

        static void fields(auto& archive, auto& record) {
            archive(record.position, record.time_ms, record.verified_count);
            archive(record.totals, record.origin);
        }
    };

    stored_copy(
        std::unique_ptr<maintenance::checkpoint_builder> checkpoint,
        const std::optional<progress_row>& saved
    );

    void verify();

    std::unique_ptr<maintenance::checkpoint_builder> checkpoint_;
    stored_nodes nodes_;
    progress_row row_;
    std::optional<maintenance::zookeeper_digest> expected_; ///< after the last transaction
    std::string mismatch_;
    state_mark round_mark_;
    bool is_saved_ = false;
};

} // namespace conclave::takeover
