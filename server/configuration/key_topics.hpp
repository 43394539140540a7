/// The keys by topic. A row names a key, binds it to its value in the draft, bounds it and explains
/// it; the type and the default are those of that value. conf/conclave.cfg is written from the
/// rows.
#pragma once

#include "server/configuration/draft.hpp"
#include "server/configuration/key_rule.hpp"

#include <array>

namespace conclave::configuration {

struct key_row : key_rule {
    std::string_view text{}; ///< for operators; empty: that of the row before explains it too
};

struct key_topic {
    std::string_view title;
    std::vector<key_row> keys;
    std::string_view introduction{};
};

[[nodiscard]] key_topic directory_keys(draft& into);
[[nodiscard]] key_topic connection_keys(draft& into);
[[nodiscard]] key_topic session_keys(draft& into);
[[nodiscard]] key_topic request_keys(draft& into);
[[nodiscard]] key_topic storage_keys(draft& into);
[[nodiscard]] key_topic tree_keys(draft& into);
[[nodiscard]] key_topic authentication_keys(draft& into);
[[nodiscard]] key_topic sasl_keys(draft& into);
[[nodiscard]] key_topic client_tls_keys(draft& into);
[[nodiscard]] key_topic quorum_tls_keys(draft& into);
[[nodiscard]] key_topic operation_keys(draft& into);
[[nodiscard]] key_topic takeover_keys(draft& into);
[[nodiscard]] key_topic admin_keys(draft& into);
[[nodiscard]] key_topic etcd_keys(draft& into);
[[nodiscard]] key_topic ensemble_keys(draft& into);
[[nodiscard]] std::vector<key_row> unused_keys();

/// Lists the topics in the order of the sample file.
inline constexpr std::array key_topics{
    directory_keys,
    connection_keys,
    session_keys,
    request_keys,
    storage_keys,
    tree_keys,
    authentication_keys,
    sasl_keys,
    client_tls_keys,
    quorum_tls_keys,
    operation_keys,
    takeover_keys,
    admin_keys,
    etcd_keys,
    ensemble_keys};

} // namespace conclave::configuration
