/// Parts of znodes as JSON, for `--output json` and for exported subtrees.
#pragma once

#include "client/shell/failure.hpp"
#include "common/znode_json/znode_json.hpp"

#include <conclave/client/node.hpp>

#include <nlohmann/json.hpp>

namespace conclave::shell {

/// Fields in the order in which they are written.
using json = nlohmann::ordered_json;

/// Returns null if there is no such member.
[[nodiscard]] const json& member_of(const json& object, std::string_view name);

/// Returns "" if the member is missing or no text.
[[nodiscard]] std::string text_of(const json& object, std::string_view name);

[[nodiscard]] json stat_json(const client::node_stat& stat);

/// [{"scheme": ..., "id": ..., "permissions": "cdrwa"}]
[[nodiscard]] json acl_json(const client::acl& entries);

/// The reverse of `data_json` and `acl_json`; the failure says what is wrong.
[[nodiscard]] outcome<bytes> parse_data(const json& written);
[[nodiscard]] outcome<client::acl> parse_acl_json(const json& written);

} // namespace conclave::shell
