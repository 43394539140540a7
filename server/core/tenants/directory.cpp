#include "server/core/tenants/directory.hpp"

#include "server/core/rows/checked_row.hpp"

#include <conclave/signature.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace conclave::tenants {

namespace {

using entries::limit_value;
using entries::tenant_change;
using rows::table;

/// The list is stored under the prefix of `default`, which has no other rows in this table.
bytes key_of_head() {
    return rows::prefix_of(tenant_id{});
}

bytes key_of_record(tenant_id which) {
    return key_of_head() + rows::prefix_of(which);
}

void change_limits(record& of, const std::vector<limit_value>& changes) {
    for (const limit_value& each : changes) {
        std::erase_if(of.limits, [&](const limit_value& set) { return set.which == each.which; });
        if (each.value != limit_value::usual) {
            of.limits.push_back(each);
        }
    }
}

bool has_crossed_timeouts(const record& which) {
    const auto longest = which.limit(tenant_limit::session_timeout_max);
    return longest && which.limit(tenant_limit::session_timeout_min) > longest;
}

secret derive(const secret& from, bytes_view purpose) {
    const signature hash = sign(from, purpose);
    secret made{};
    std::copy_n(hash.begin(), made.size(), made.begin());
    return made;
}

} // namespace

std::optional<std::int64_t> record::limit(tenant_limit which) const {
    const auto number = static_cast<std::uint8_t>(which);
    const auto found = std::ranges::find(limits, number, &limit_value::which);
    return found != limits.end() ? found->value : tenant_limit_list.at(number).usual;
}

directory::directory(rows::write_buffer& rows) : rows_(rows) {
    const bytes prefix = key_of_head();
    rows_.scan(table::tenant, prefix, [&](bytes_view key, bytes_view row) {
        if (key == prefix) {
            head_ = rows::decode_checked<head>(table::tenant, key, row);
            return true;
        }
        if (key.size() == key_of_load({}).size()) {
            const auto load = rows::decode_checked<staged_load>(table::tenant, key, row);
            loads_[load.name] = load;
            return true;
        }
        const auto read = rows::decode_checked<record>(table::tenant, key, row);
        if (read.id > newest()) {
            throw rows::corrupt_state{table::tenant, prefix, "the row is missing or outdated"};
        }
        read.name.empty() ? void(deleted_.insert(read.id)) : void(by_name_[read.name] = read);
        return true;
    });
}

directory::effect directory::apply(zxid at, const tenant_change& what) {
    const record* const known = find(what.name);
    if (what.what != tenant_change::verb::create && known == nullptr) {
        return {outcome::not_found};
    }
    if (what.what == tenant_change::verb::remove) {
        const tenant_id id = known->id;
        by_name_.erase(what.name);
        abort_load(what.name);
        mark_deleted(id);
        return {outcome::done, id};
    }
    if (what.what == tenant_change::verb::create && (known != nullptr || what.name.empty())) {
        return {outcome::exists};
    }
    record next = known != nullptr ? *known : record{{}, what.name, {}};
    change_limits(next, what.limits);
    if (has_crossed_timeouts(next)) {
        return {outcome::crossed_timeouts};
    }
    if (known == nullptr) {
        const auto id = by_name_.size() < tenant_count_max ? draw_id() : std::nullopt;
        if (!id) {
            return {outcome::too_many};
        }
        begin_zxids(next.id = *id, at);
    }
    write(next);
    return {outcome::done, (by_name_[what.name] = std::move(next)).id};
}

/// The highest id stays unused, so that each tenant's rows end before the prefix of a next one.
std::optional<tenant_id> directory::draw_id() {
    if (newest().value + 1 == std::numeric_limits<std::uint32_t>::max()) {
        return std::nullopt;
    }
    ++head_.newest.value;
    write_head();
    return newest();
}

void directory::begin_zxids(tenant_id of, zxid at, zxid seen, bool ends_sessions) {
    head_.zxids.advance(at, seen);
    write_head();
    zookeeper::tenant_zxids first = head_.zxids;
    first.resumable_from = ends_sessions ? first.newest : zxid{};
    rows::write_buffer own{rows_, of};
    first.write(own);
}

void directory::mark_deleted(tenant_id which) {
    deleted_.insert(which);
    write(record{which, {}, {}});
}

bytes directory::key_of_load(tenant_id which) {
    return key_of_record(which) + 'L';
}

void directory::write_head() {
    rows_.put(table::tenant, key_of_head(), rows::encode_checked(head_));
}

void directory::write(const record& which) {
    rows_.put(table::tenant, key_of_record(which.id), rows::encode_checked(which));
}

void directory::forget(tenant_id which) {
    rows_.erase(table::tenant, key_of_record(which));
    deleted_.erase(which);
}

const record* directory::find(bytes_view name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &found->second;
}

secret secret_of(tenant_id tenant, const secret& of_ensemble) {
    return derive(of_ensemble, fmt::format("conclave tenant secret {}", tenant.value));
}

secret backup_secret_of(bytes_view name, const secret& of_ensemble) {
    return derive(of_ensemble, fmt::format("conclave tenant backup {}", name));
}

std::uint64_t hash_seed_of(tenant_id tenant, const secret& of_ensemble) {
    const signature hash = sign(of_ensemble, fmt::format("conclave tenant seed {}", tenant.value));
    std::uint64_t seed = 0;
    const bytes octets(hash.begin(), hash.end());
    jute::reader{octets}(seed);
    return seed;
}

} // namespace conclave::tenants
