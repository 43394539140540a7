/// Carries the digests of the state between the detector and the other servers.
#pragma once

#include "server/core/replica/divergence_detector.hpp"
#include "server/core/replica/host.hpp"
#include "server/core/zab/core.hpp"

#include <deque>
#include <memory>
#include <vector>

namespace conclave::replica {

/// Withdraws this server from the ensemble if its state has diverged.
/// Owner: the replica; core thread only.
class digest_exchange {
public:
    /// All must outlive this. `core` may be null while entries are replayed.
    digest_exchange(
        host& owner, const std::unique_ptr<zab::core>& core, const std::vector<service*>& services
    )
        : host_(owner), core_(core), services_(services), detector_(owner.configured().self) {}

    /// An unfinished entry has a part in the digest of its place, which is noted when it is
    /// finished.
    void on_applied(zxid at);

    /// Notes the digests that the entry has held up.
    void on_entry_finished(const service& by);

    /// Servers are not compared at the places that these entries have held up.
    void on_entries_dropped(const service& by);

    void on_new_epoch() { detector_.restart(); }

    void on_digests(server_id from, const digests_message& what);
    void on_divergence(server_id from, const divergence_message& what);

    /// Reports or compares the new digests. @throws see `divergence_detector::stop_if_undecided`
    void end_batch();

    [[nodiscard]] const std::deque<digest_point>& points() const { return detector_.points(); }

private:
    void note_whole_digests();
    void compare();
    void act_on(const divergence_detector::findings& found);

    host& host_;
    const std::unique_ptr<zab::core>& core_;
    const std::vector<service*>& services_;
    divergence_detector detector_;
    std::deque<std::pair<zxid, partial_digest>> late_digests_; ///< the first one is not whole
};

} // namespace conclave::replica
