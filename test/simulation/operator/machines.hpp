/// Machines with disks and configuration files, and the links between their servers.
#pragma once

#include "test/simulation/ensemble/random.hpp"
#include "test/support/replica_driver.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace conclave::operating {

struct machine {
    std::uint32_t listed_count = 0; ///< its file lists the servers 1 to this; 0: it is standalone
    std::optional<zab::membership> declared; ///< its file lists these instead
    test::replica_disk disk;
    zab::storage_id storage;
    std::unique_ptr<test::replica_driver> running;
    std::uint64_t start_count = 0;
    bool is_cut_off = false; ///< its frames wait, and it gets no new link
    bool has_met_data_file = false;
    /// The epoch of its last vote when this disk first met data, as the simulator has seen it.
    std::optional<epoch> vote_at_meeting;

    [[nodiscard]] bool has_entries() const;
};

/// Links begin, frames arrive and disks sync at random steps. As in the handshake, servers of two
/// clusters have no link.
class machines {
public:
    machines(std::uint32_t count, core::settings configured, ensemble::random_source random);

    /// Follows the startup plan, so the server may not run afterwards.
    void start(std::uint32_t id);
    void kill(std::uint32_t id);

    /// Replaces the file, which a running server reads at once.
    void declare(std::uint32_t id, const zab::membership& listed);

    /// Also kills its server.
    void replace_disk(std::uint32_t id);

    /// Lets 20 ms pass.
    void step();

    [[nodiscard]] std::map<std::uint32_t, machine>& all() { return all_; }

private:
    [[nodiscard]] bool dials(std::uint32_t from, std::uint32_t to);
    void review_link(std::uint32_t from, std::uint32_t to);
    void introduce(std::uint32_t id, std::uint32_t to);
    void refuse(std::uint32_t id, std::uint32_t peer, bool has_dialed);
    void check_vote(const machine& of);
    void unlink(std::uint32_t one, std::uint32_t other);
    void send_frames(std::uint32_t from);
    void deliver_frames();

    const core::settings configured_;
    ensemble::random_source random_;
    replica::instant start_time_ = test::replica_driver::first_instant; ///< one wall clock for all
    std::map<std::uint32_t, machine> all_;
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::deque<bytes>> links_; ///< by direction
};

} // namespace conclave::operating
