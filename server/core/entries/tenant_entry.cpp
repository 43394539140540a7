#include "server/core/entries/tenant_entry.hpp"

#include "server/core/rows/tenant_keys.hpp"

#include <conclave/checksum.hpp>
#include <conclave/jute.hpp>

#include <algorithm>

namespace conclave::entries {

namespace {

// They continue the tags of transaction.cpp, which follow a session too.
constexpr std::uint8_t tenant_write_tag = 9;
constexpr std::uint8_t tenant_change_tag = 10;
constexpr std::uint8_t tenant_load_tag = 11;

void load_fields(auto& archive, auto& step) {
    archive(step.name, step.token, step.replaced, step.checksum, step.rows);
    archive(step.size, step.revision, step.seen, step.replaces_data, step.rewinds, step.refusal);
}

std::optional<tenant_action> read_load(jute::reader& in) {
    std::uint8_t verb = 0;
    tenant_load read;
    in(verb);
    load_fields(in, read);
    read.what = static_cast<tenant_load::verb>(verb);
    const bool is_valid = in.ok() && in.rest().empty() && read.what <= tenant_load::verb::abort &&
                          read.token != 0 && read.seen.in_epoch() <= tenant_load::epoch_max &&
                          read.for_each_row([](rows::table, bytes_view, bytes_view) {});
    return is_valid ? std::optional<tenant_action>{read} : std::nullopt;
}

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

bytes encode(const tenant_load& from) {
    bytes out;
    jute::writer to{out};
    to(session_id{}, tenant_load_tag, std::to_underlying(from.what));
    load_fields(to, from);
    return out;
}

void tenant_load::append_row(bytes& to, rows::table in, bytes_view key, bytes_view value) {
    jute::writer{to}(std::to_underlying(in), key, value);
}

bool tenant_load::for_each_row(row_visitor visit) const {
    for (jute::reader in{rows}; !in.rest().empty();) {
        std::uint8_t table = 0;
        bytes_view key;
        bytes_view value;
        in(table, key, value);
        if (!in.ok() || table >= std::to_underlying(rows::table::tenant) || key.empty() ||
            key.size() + rows::tenant_prefix_size > rows::table_key_size_max) {
            return false;
        }
        visit(rows::table{table}, key, value);
    }
    return true;
}

/// The number of steps is in the upper half, so that no step looks like the one before it.
std::uint64_t tenant_load::checksum_after() const {
    constexpr unsigned half = 32;
    return ((checksum >> half) + 1) << half | crc32c(rows, static_cast<std::uint32_t>(checksum));
}

bool is_of_tenants(bytes_view body) {
    constexpr std::size_t tag_at = sizeof(session_id);
    const auto tag = static_cast<std::uint8_t>(body.size() > tag_at ? body[tag_at] : 0);
    return tag >= tenant_write_tag && tag <= tenant_load_tag;
}

std::optional<tenant_action> decode_tenant_action(bytes_view body) {
    session_id session;
    std::uint8_t tag = 0;
    jute::reader in{body};
    in(session, tag);
    if (tag == tenant_change_tag) {
        return read_change(in);
    }
    if (tag == tenant_load_tag) {
        return read_load(in);
    }
    tenant_write read;
    in(read.of);
    read.body = in.rest();
    return in.ok() && tag == tenant_write_tag ? std::optional<tenant_action>{read} : std::nullopt;
}

} // namespace conclave::entries
