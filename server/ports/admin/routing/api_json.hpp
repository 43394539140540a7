/// What /v1 tells, as JSON. Numbers that JavaScript cannot hold (zxids, sessions) are texts in
/// hexadecimal; durations and times have `_ms` in their names, sizes `_bytes`.
#pragma once

#include "common/znode_json/znode_json.hpp"
#include "server/core/zookeeper/service/node_reading.hpp"
#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/view/listings.hpp"

#include <nlohmann/json_fwd.hpp>

#include <optional>

namespace conclave::admin {

/// As `conclave::data_json`, but text that consists largely of control characters is in base64 too.
[[nodiscard]] nlohmann::ordered_json data_json(const std::optional<bytes>& data);

[[nodiscard]] nlohmann::ordered_json quota_json(const quota_facts& quota);
[[nodiscard]] nlohmann::ordered_json acl_json(const zookeeper::acl_copy& acl);
[[nodiscard]] nlohmann::ordered_json children_json(const zookeeper::children_reading& reading);
[[nodiscard]] nlohmann::ordered_json latency_json(const replica::latency_histogram& of);
[[nodiscard]] nlohmann::ordered_json status_json(const measured_facts& measured);
[[nodiscard]] nlohmann::ordered_json ensemble_json(const ensemble_view& seen);

/// {"status": "ok", "degraded" or "failing", "answer": a sentence, ...}
[[nodiscard]] nlohmann::ordered_json health_json(const ensemble_health& of);

/// The body of a request; nothing if it is no JSON, or deeper than any that is wanted here. Its
/// members are found in logarithmic time: others decide how many there are.
[[nodiscard]] std::optional<nlohmann::json> parse_body(bytes_view text);

/// Reads a session or zxid such as "0x10002"; nothing if it is none.
[[nodiscard]] std::optional<std::int64_t> parse_hex(bytes_view text);

} // namespace conclave::admin
