/// The users and roles of etcd clients.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/state/range_set.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <map>
#include <vector>

namespace conclave::kv {

/// The role of this name has all rights, and the user of this name must have it.
inline constexpr bytes_view root_name = "root";

struct user_record {
    bool has_password = true;
    bytes password_hash;               ///< the text of bcrypt
    std::uint64_t password_revision{}; ///< when it was set; differs between all users
    std::vector<bytes> roles;          ///< in ascending order

    [[nodiscard]] bool has_role(bytes_view name) const;

    static void fields(auto& archive, auto& row) {
        archive(row.has_password, row.password_hash, row.password_revision, row.roles);
    }
};

struct permission_record {
    std::int32_t type{}; ///< a `permission_type`
    bytes key;
    bytes range_end;

    static void fields(auto& archive, auto& row) { archive(row.type, row.key, row.range_end); }
};

struct role_record {
    std::vector<permission_record> permissions; ///< in ascending order of their keys
    range_set readable;                         ///< computed from them
    range_set writable;
};

/// Table `kv_access`, with a decoded copy in memory, because every call needs it.
///
/// It checks sizes only; `access_changes.hpp` has the rules. Pointers are valid until the next
/// change. Owner: `state`.
class access_table {
public:
    template <class Record>
    using by_name = std::map<bytes, Record, std::less<>>;

    /// These bounds, in bytes, decide the outcome of orders, so they must never change.
    static constexpr std::size_t name_size_max = 500;
    static constexpr std::size_t row_size_max = std::size_t{1} << 20U;
    static constexpr std::size_t size_max = std::size_t{16} << 20U;

    /// @throws rows::corrupt_state if a row is damaged
    explicit access_table(rows::write_buffer& rows);

    /// Writes the first row, if there is none. Earlier versions refuse the next checkpoint.
    void begin();

    /// Both change nothing if a bound would be exceeded.
    [[nodiscard]] error put_user(bytes_view name, user_record user);
    [[nodiscard]] error put_role(bytes_view name, std::vector<permission_record> permissions);

    /// Precondition of both: it exists.
    void erase_user(bytes_view name);
    void erase_role(bytes_view name);

    void enable();

    /// Also ends all logins.
    void disable();

    /// For a restore. No effect if the revision is that high already.
    void raise_revision(std::uint64_t to);

    [[nodiscard]] bool has_begun() const { return has_begun_; }

    [[nodiscard]] bool is_enabled() const { return head_.is_enabled; }

    /// Counts the changes from 1 on. As in etcd, `enable` does not count.
    [[nodiscard]] std::uint64_t revision() const { return head_.revision; }

    /// A login before this revision is not valid.
    [[nodiscard]] std::uint64_t disabled_revision() const { return head_.disabled_revision; }

    [[nodiscard]] const by_name<user_record>& users() const { return users_; }

    [[nodiscard]] const by_name<role_record>& roles() const { return roles_; }

    /// Both return null if there is none.
    [[nodiscard]] const user_record* find_user(bytes_view name) const;
    [[nodiscard]] const role_record* find_role(bytes_view name) const;

    /// The ranges of all roles of a user that exists, without `permissions`. They are merged when
    /// first asked for after a change. Valid until the next call.
    [[nodiscard]] const role_record& united_roles(bytes_view user) const;

    /// Returns the name of the user with that `password_revision`; empty if there is none.
    [[nodiscard]] bytes_view name_by_password_revision(std::uint64_t revision) const;

    /// Zero until the first change.
    [[nodiscard]] rows::digest digest() const;

private:
    struct head {
        bool is_enabled = false;
        std::uint64_t revision = 1;
        std::uint64_t disabled_revision = 0;

        static void fields(auto& archive, auto& row) {
            archive(row.is_enabled, row.revision, row.disabled_revision);
        }
    };

    void load(bytes_view key, bytes_view row);
    void keep_user(bytes_view name, user_record user);
    void keep_role(bytes_view name, std::vector<permission_record> permissions);
    void forget_unions_with(bytes_view role);
    [[nodiscard]] error check_size(bytes_view key, bytes_view row) const;
    void write(bytes_view key, bytes_view row);
    void erase(bytes_view key);
    void count(bytes_view key, bytes_view row);
    void discount(bytes_view key);
    void advance();
    void write_head();

    rows::write_buffer& rows_;
    bool has_begun_ = false;
    head head_;
    by_name<user_record> users_;
    by_name<role_record> roles_;
    mutable by_name<role_record> unions_;  ///< by user
    mutable std::size_t union_size_ = 0;   ///< bytes of all that were made since none was kept
    std::map<std::uint64_t, bytes> names_; ///< of users, by their `password_revision`
    rows::digest sum_;                     ///< over the rows of users and roles
    std::size_t size_ = 0;                 ///< of those rows
};

} // namespace conclave::kv
