#include "server/core/entries/tenant_entry.hpp"

#include <conclave/jute.hpp>

#include <algorithm>

namespace conclave::entries {

namespace {

// They continue the tags of transaction.cpp, which follow a session too.
constexpr std::uint8_t tenant_write_tag = 9;
constexpr std::uint8_t tenant_change_tag = 10;

std::optional<tenant_action> read_change(jute::reader& in) {
    std::uint8_t verb = 0;
    tenant_change read;
    in(verb, read.name, read.limits);
    read.what = static_cast<tenant_change::verb>(verb);
    const auto is_known = [](const limit_value& each) {
        return each.which < tenant_limit_list.size();
    };
    if (!in.ok() || !in.rest().empty() || read.what > tenant_change::verb::remove ||
        !std::ranges::all_of(read.limits, is_known)) {
        return std::nullopt;
    }
    return read;
}

} // namespace

bytes encode(const tenant_write& from) {
    bytes out;
    out.reserve(sizeof(session_id) + sizeof tenant_write_tag + sizeof from.of + from.body.size());
    jute::writer{out}(session_id{}, tenant_write_tag, from.of);
    out += from.body;
    return out;
}

bytes encode(const tenant_change& from) {
    bytes out;
    jute::writer{out}(
        session_id{},
        tenant_change_tag,
        static_cast<std::uint8_t>(from.what),
        from.name,
        from.limits
    );
    return out;
}

bool is_of_tenants(bytes_view body) {
    constexpr std::size_t tag_at = sizeof(session_id);
    const auto tag = static_cast<std::uint8_t>(body.size() > tag_at ? body[tag_at] : 0);
    return tag == tenant_write_tag || tag == tenant_change_tag;
}

std::optional<tenant_action> decode_tenant_action(bytes_view body) {
    session_id session;
    std::uint8_t tag = 0;
    jute::reader in{body};
    in(session, tag);
    if (tag == tenant_change_tag) {
        return read_change(in);
    }
    tenant_write read;
    in(read.of);
    read.body = in.rest();
    return in.ok() && tag == tenant_write_tag ? std::optional<tenant_action>{read} : std::nullopt;
}

} // namespace conclave::entries
