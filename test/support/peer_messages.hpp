/// All messages between servers as one type, for tests that read or forge them.
#pragma once

#include "server/core/etcd/service/leases/lease_peer_messages.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/zookeeper/sessions/session_messages.hpp"

#include <optional>
#include <variant>

namespace conclave::test {

using peer_message = std::variant<
    zab::message,
    replica::forward_message,
    zookeeper::touch_message,
    zookeeper::revalidate_message,
    zookeeper::revalidate_answer,
    replica::digests_message,
    replica::divergence_message,
    replica::disk_message,
    replica::configured_members_message,
    etcd::lease_questions_message,
    etcd::lease_answers_message,
    replica::report_message,
    replica::large_write_message,
    replica::probe_message,
    replica::padding_message,
    replica::link_rate_message,
    replica::echo_message,
    replica::relayed_rate_message,
    replica::logged_members_message,
    replica::hand_over_message>;

[[nodiscard]] inline bytes encode_peer_message(const peer_message& from) {
    return std::visit([](const auto& each) { return replica::encode_message(each); }, from);
}

[[nodiscard]] inline std::optional<peer_message> decode_peer_message(bytes_view frame) {
    return replica::decode_message<peer_message>(frame);
}

} // namespace conclave::test
