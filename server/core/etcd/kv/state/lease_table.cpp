#include "server/core/etcd/kv/state/lease_table.hpp"

#include "server/core/etcd/kv/state/row_writer.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <conclave/jute.hpp>

#include <algorithm>
#include <array>
#include <string>

namespace conclave::kv {

namespace {

using rows::table;

constexpr std::size_t id_size = sizeof(std::int64_t);

class lease_key {
public:
    explicit lease_key(lease_id of) { row_writer{encoded_.data()}(of.value); }

    [[nodiscard]] bytes_view view() const { return {encoded_.data(), encoded_.size()}; }

private:
    std::array<char, id_size> encoded_{};
};

/// The key of the row that says which lease a key has. Keys that are too long for it share it, as
/// they share a row of table `kv_key`.
class attachment_key {
public:
    attachment_key(lease_id lease, bytes_view key)
        : size_(id_size + std::min(key.size(), key_table::long_key_size)) {
        row_writer to{encoded_.data()};
        to(lease.value);
        to.append(key.substr(0, key_table::long_key_size));
    }

    [[nodiscard]] bytes_view view() const { return {encoded_.data(), size_}; }

private:
    std::array<char, id_size + key_table::long_key_size> encoded_;
    std::size_t size_;
};

granted_lease decode_lease(lease_id id, bytes_view row) {
    granted_lease lease{id, 0};
    std::uint32_t checksum = 0;
    jute::reader in{row};
    in(lease.ttl, checksum);
    if (!in.ok() || !in.rest().empty() || crc32c(row.substr(0, id_size)) != checksum) {
        throw rows::corrupt_state{table::kv_lease, std::to_string(id.value), "the row is damaged"};
    }
    return lease;
}

} // namespace

std::optional<granted_lease> lease_table::find(lease_id which) const {
    const std::optional<bytes_view> row = rows_.get(table::kv_lease, lease_key{which}.view());
    return row ? std::optional{decode_lease(which, *row)} : std::nullopt;
}

void lease_table::insert(const granted_lease& lease) {
    constexpr std::size_t size = sizeof lease.ttl + sizeof(std::uint32_t);
    row_writer row{rows_.insert_space(table::kv_lease, lease_key{lease.id}.view(), size)};
    row(lease.ttl);
    row.append_checksum();
}

void lease_table::erase(lease_id which) {
    rows_.erase(table::kv_lease, lease_key{which}.view());
}

void lease_table::for_each(function_ref<void(const granted_lease& each)> visit) const {
    rows_.scan(table::kv_lease, {}, [&](bytes_view key, bytes_view value) {
        lease_id id;
        jute::reader{key}(id);
        visit(decode_lease(id, value));
        return true;
    });
}

std::optional<lease_id> lease_table::next_after(lease_id which) const {
    const lease_key from{which};
    std::optional<lease_id> next;
    rows_.scan_from(table::kv_lease, {}, from.view(), [&](bytes_view key, bytes_view /*value*/) {
        if (key != from.view()) {
            jute::reader{key}(next.emplace());
        }
        return !next;
    });
    return next;
}

std::vector<lease_id> lease_table::find_missing() const {
    std::vector<lease_id> named;
    rows_.scan(table::kv_attached, {}, [&](bytes_view key, bytes_view /*nothing*/) {
        lease_id id;
        jute::reader{key}(id.value);
        if (named.empty() || named.back() != id) {
            named.push_back(id);
        }
        return true;
    });
    std::erase_if(named, [this](lease_id each) { return find(each).has_value(); });
    return named;
}

void lease_table::attach(lease_id to, bytes_view key) {
    const attachment_key row{to, key};
    if (key.size() >= key_table::long_key_size) {
        rows_.put(table::kv_attached, row.view(), {}); // another key may have made it
    } else {
        rows_.insert(table::kv_attached, row.view(), {});
    }
}

void lease_table::detach(lease_id from, bytes_view key) {
    if (key.size() >= key_table::long_key_size) {
        const bytes_view start = key.substr(0, key_table::long_key_size);
        const bool has_no_other = for_each_long_key(from, start, [](bytes_view) { return false; });
        if (!has_no_other) {
            return;
        }
    }
    rows_.erase(table::kv_attached, attachment_key{from, key}.view());
}

void lease_table::for_each_key(lease_id of, bytes_view from, key_visitor visit) const {
    for_each_key(of, from, visit, [](bytes_view /*key*/) { return true; });
}

bool lease_table::walk_keys(
    lease_id of, bytes& next, std::size_t& steps, function_ref<void(bytes_view key)> visit
) const {
    std::optional<bytes> stopped_at;
    const auto pass = [&](bytes_view key) {
        if (steps == 0) {
            stopped_at = key;
            return false;
        }
        --steps;
        return true;
    };
    const auto visit_key = [&](bytes_view key) {
        if (pass(key)) {
            visit(key);
        }
        return !stopped_at;
    };
    for_each_key(of, next, visit_key, pass);
    next = stopped_at.value_or(next);
    return !stopped_at;
}

bool lease_table::walk(lease_id& after, std::size_t& steps, function_ref<void(lease_id each)> visit)
    const {
    const lease_key from{after};
    bool is_complete = true;
    const auto look_at = [&](bytes_view key, bool exists) {
        if (key == from.view()) {
            return true;
        }
        is_complete = steps != 0;
        if (is_complete) {
            --steps;
            jute::reader{key}(after);
            exists ? visit(after) : void();
        }
        return is_complete;
    };
    rows_.scan_from(
        table::kv_lease,
        {},
        from.view(),
        [&](bytes_view key, bytes_view /*value*/) { return look_at(key, true); },
        [&](bytes_view key) { return look_at(key, false); }
    );
    return is_complete;
}

void lease_table::for_each_key(lease_id of, bytes_view from, key_visitor visit, key_visitor pass)
    const {
    const lease_key prefix{of};
    const attachment_key first{of, from};
    const auto visit_row = [&](bytes_view row, bytes_view /*value*/) {
        const bytes_view key = row.substr(id_size);
        return key.size() < key_table::long_key_size
                   ? visit(key)
                   : for_each_long_key(of, std::max(key, from), visit);
    };
    const auto pass_row = [&](bytes_view row) {
        return pass(std::max(row.substr(id_size), from));
    };
    rows_.scan_from(table::kv_attached, prefix.view(), first.view(), visit_row, pass_row);
}

bool lease_table::for_each_long_key(lease_id of, bytes_view from, key_visitor visit) const {
    bool is_complete = true;
    const bytes_view start = from.substr(0, key_table::long_key_size);
    keys_.for_each(from, [&](bytes_view key, const key_row& row) {
        if (!key.starts_with(start)) {
            return false;
        }
        is_complete = row.record().lease != of.value || visit(key);
        return is_complete;
    });
    return is_complete;
}

} // namespace conclave::kv
