#include "client/shell/node_mode.hpp"

#include "common/znode_json/znode_json.hpp"

#include <array>

namespace conclave::shell {

namespace {

constexpr std::array all_kinds{
    node_mode::kind::persistent,
    node_mode::kind::ephemeral,
    node_mode::kind::container,
    node_mode::kind::ttl,
};

} // namespace

node_mode mode_of(const client::node_stat& stat) {
    const bool is_ephemeral = stat.ephemeral_owner != session_id{};
    return {is_ephemeral ? node_mode::kind::ephemeral : node_mode::kind::persistent, {}};
}

std::string_view name(node_mode::kind kind) {
    return mode_name(lifetime_of({kind, {}}).mode);
}

std::optional<node_mode::kind> parse_mode(std::string_view text) {
    for (const node_mode::kind kind : all_kinds) {
        if (name(kind) == text) {
            return kind;
        }
    }
    return std::nullopt;
}

node_mode mode_of(const lifetime& life) {
    switch (life.mode) {
    case create_mode::ephemeral:
        return {node_mode::kind::ephemeral, {}};
    case create_mode::container:
        return {node_mode::kind::container, {}};
    case create_mode::persistent_ttl:
        return {node_mode::kind::ttl, std::chrono::milliseconds{life.ttl_ms}};
    default:
        return {};
    }
}

lifetime lifetime_of(const node_mode& mode) {
    switch (mode.what) {
    case node_mode::kind::ephemeral:
        return {create_mode::ephemeral, 0};
    case node_mode::kind::container:
        return {create_mode::container, 0};
    case node_mode::kind::ttl:
        return {create_mode::persistent_ttl, mode.ttl.count()};
    case node_mode::kind::persistent:
        break;
    }
    return {};
}

} // namespace conclave::shell
