#include "server/core/etcd/kv/state/access_table.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/state/totals.hpp"
#include "server/core/rows/checked_row.hpp"

#include <algorithm>
#include <utility>

namespace conclave::kv {

namespace {

using rows::table;

constexpr bytes_view access_head_key = "h";
constexpr char user_mark = 'u';
constexpr char role_mark = 'r';

bytes access_key(char mark, bytes_view name) {
    return bytes(1, mark).append(name);
}

/// Precondition: no permission was added that begins after this one.
void add_ranges(role_record& to, const permission_record& granted) {
    const auto type = static_cast<permission_type>(granted.type);
    if (type == permission_type::read || type == permission_type::read_write) {
        to.readable.append(granted.key, granted.range_end);
    }
    if (type == permission_type::write || type == permission_type::read_write) {
        to.writable.append(granted.key, granted.range_end);
    }
}

} // namespace

bool user_record::has_role(bytes_view name) const {
    return std::binary_search(roles.begin(), roles.end(), name);
}

access_table::access_table(rows::write_buffer& rows) : rows_(rows) {
    rows_.scan(table::kv_access, {}, [this](bytes_view key, bytes_view row) {
        load(key, row);
        return true;
    });
}

void access_table::load(bytes_view key, bytes_view row) {
    has_begun_ = true;
    if (key == access_head_key) {
        head_ = rows::decode_checked<head>(table::kv_access, key, row);
        return;
    }
    if (key.starts_with(user_mark)) {
        keep_user(key.substr(1), rows::decode_checked<user_record>(table::kv_access, key, row));
    } else if (key.starts_with(role_mark)) {
        using permissions = std::vector<permission_record>;
        keep_role(key.substr(1), rows::decode_checked<permissions>(table::kv_access, key, row));
    } else {
        throw rows::corrupt_state{table::kv_access, key, "the row is neither a user nor a role"};
    }
    count(key, row);
}

// ---- changes ----

void access_table::begin() {
    if (!std::exchange(has_begun_, true)) {
        write_head();
    }
}

error access_table::put_user(bytes_view name, user_record user) {
    const bytes key = access_key(user_mark, name);
    const bytes row = rows::encode_checked(user);
    const error refused = check_size(key, row);
    if (refused == error::none) {
        write(key, row);
        keep_user(name, std::move(user));
        advance();
    }
    return refused;
}

error access_table::put_role(bytes_view name, std::vector<permission_record> permissions) {
    const bytes key = access_key(role_mark, name);
    const bytes row = rows::encode_checked(permissions);
    const error refused = check_size(key, row);
    if (refused == error::none) {
        write(key, row);
        keep_role(name, std::move(permissions));
        advance();
    }
    return refused;
}

void access_table::erase_user(bytes_view name) {
    erase(access_key(user_mark, name));
    const auto found = users_.find(name);
    names_.erase(found->second.password_revision);
    unions_.erase(found->first);
    users_.erase(found);
    advance();
}

void access_table::erase_role(bytes_view name) {
    erase(access_key(role_mark, name));
    forget_unions_with(name);
    for (auto& [holder, user] : users_) {
        if (std::erase(user.roles, name) != 0) {
            write(access_key(user_mark, holder), rows::encode_checked(user));
        }
    }
    roles_.erase(roles_.find(name));
    advance();
}

void access_table::enable() {
    head_.is_enabled = true;
    write_head();
}

void access_table::disable() {
    if (std::exchange(head_.is_enabled, false)) {
        head_.disabled_revision = head_.revision + 1;
        advance();
    }
}

void access_table::raise_revision(std::uint64_t to) {
    if (to > head_.revision) {
        has_begun_ = true;
        head_.revision = to;
        write_head();
    }
}

// ---- the copy in memory ----

void access_table::keep_user(bytes_view name, user_record user) {
    unions_.erase(bytes{name});
    user_record& kept = users_[bytes{name}];
    names_.erase(kept.password_revision);
    kept = std::move(user);
    names_.emplace(kept.password_revision, name);
}

void access_table::keep_role(bytes_view name, std::vector<permission_record> permissions) {
    role_record role{std::move(permissions), {}, {}};
    for (const permission_record& each : role.permissions) {
        add_ranges(role, each);
    }
    forget_unions_with(name);
    roles_[bytes{name}] = std::move(role);
}

void access_table::forget_unions_with(bytes_view role) {
    std::erase_if(unions_, [&](const auto& each) { return find_user(each.first)->has_role(role); });
}

const role_record& access_table::united_roles(bytes_view user) const {
    constexpr std::size_t union_size_max = std::size_t{64} << 20U;
    const std::vector<bytes>& names = find_user(user)->roles;
    if (const role_record* const only = names.size() == 1 ? find_role(names.front()) : nullptr) {
        return *only;
    }
    if (const auto known = unions_.find(user); known != unions_.end()) {
        return known->second;
    }
    if (union_size_ > union_size_max) {
        unions_.clear();
        union_size_ = 0;
    }
    std::vector<const permission_record*> all;
    for (const bytes& name : names) {
        if (const role_record* const role = find_role(name)) {
            std::ranges::for_each(role->permissions, [&](auto& each) { all.push_back(&each); });
        }
    }
    std::ranges::sort(all, {}, &permission_record::key);
    role_record& united = unions_[bytes{user}];
    for (const permission_record* each : all) {
        add_ranges(united, *each);
        union_size_ += 2 * (sizeof *each + each->key.size() + each->range_end.size());
    }
    return united;
}

const user_record* access_table::find_user(bytes_view name) const {
    const auto found = users_.find(name);
    return found != users_.end() ? &found->second : nullptr;
}

const role_record* access_table::find_role(bytes_view name) const {
    const auto found = roles_.find(name);
    return found != roles_.end() ? &found->second : nullptr;
}

bytes_view access_table::name_by_password_revision(std::uint64_t revision) const {
    const auto found = names_.find(revision);
    return found != names_.end() ? bytes_view{found->second} : bytes_view{};
}

// ---- rows ----

error access_table::check_size(bytes_view key, bytes_view row) const {
    if (key.size() - 1 > name_size_max || row.size() > row_size_max) {
        return error::request_too_large;
    }
    const std::optional<bytes_view> before = rows_.get(table::kv_access, key);
    const std::size_t size_without_row = before ? size_ - before->size() : size_ + key.size();
    return size_without_row + row.size() > size_max ? error::no_space : error::none;
}

void access_table::write(bytes_view key, bytes_view row) {
    discount(key);
    rows_.put(table::kv_access, key, row);
    count(key, row);
}

void access_table::erase(bytes_view key) {
    discount(key);
    rows_.erase(table::kv_access, key);
}

void access_table::count(bytes_view key, bytes_view row) {
    sum_ += digest_of_access(key, row);
    size_ += key.size() + row.size();
}

void access_table::discount(bytes_view key) {
    if (const std::optional<bytes_view> row = rows_.get(table::kv_access, key)) {
        sum_ -= digest_of_access(key, *row);
        size_ -= key.size() + row->size();
    }
}

void access_table::advance() {
    ++head_.revision;
    write_head();
}

void access_table::write_head() {
    rows_.put(table::kv_access, access_head_key, rows::encode_checked(head_));
}

/// `begin` has no influence: servers call it at different points between two finished orders.
rows::digest access_table::digest() const {
    rows::digest sum = sum_;
    if (head_.revision > 1) {
        sum += digest_of_access(access_head_key, rows::encode_checked(head_));
    }
    return sum;
}

} // namespace conclave::kv
