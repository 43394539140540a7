/// Why there is no leader, or who it is.
#pragma once

#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/admin/view/server_view.hpp"

#include <nlohmann/json_fwd.hpp>

#include <map>
#include <vector>

namespace conclave::admin {

/// Everything that this server knows about it.
struct leadership_facts {
    replica::ensemble_status ensemble;
    zab::election_view election;
    bool reaches_quorum = false;        ///< with those that it has a link to
    bool reaches_voting_quorum = false; ///< even without the servers that have lost their data
    bool writes_refused = false;        ///< the disk is full
    bool is_witness = false;
    std::vector<bytes> member_problems; ///< see `ensemble_health`
    std::vector<link_facts> links;
    std::map<server_id, member_contact> contacts; ///< with the last reports of the others
    replica::time_point now{};
    std::vector<replica::election_note> elections; ///< the newest last
};

[[nodiscard]] leadership_facts leadership_of(server_view& view, replica::instant now);

/// Sentences, the most telling first; none while this server serves under a leader.
[[nodiscard]] std::vector<bytes> reasons_for_no_leader(const leadership_facts& facts);

[[nodiscard]] nlohmann::ordered_json leadership_json(const leadership_facts& facts);

/// Names each member that keeps this server from beginning an ensemble without data.
[[nodiscard]] std::vector<bytes> obstacles_to_bootstrap(const zab::election_view& election);

} // namespace conclave::admin
