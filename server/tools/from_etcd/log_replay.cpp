#include "server/tools/from_etcd/log_replay.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/disk/archive/sha256.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"

#include <conclave/identity.hpp>

#include <algorithm>
#include <crypt.h>
#include <memory>

namespace conclave::migration {

namespace {

using kv::method;

/// The fields of etcd's InternalRaftRequest that change what is copied.
constexpr std::pair<std::uint32_t, method> logged_methods[] = {
    {4, method::put},
    {5, method::delete_range},
    {6, method::txn},
    {7, method::compact},
    {8, method::lease_grant},
    {9, method::lease_revoke},
    {10, method::set_alarm},
    {1000, method::auth_enable},
    {1011, method::auth_disable},
    {1100, method::user_add},
    {1101, method::user_delete},
    {1103, method::user_change_password},
    {1104, method::user_grant},
    {1105, method::user_revoke},
    {1200, method::role_add},
    {1201, method::role_delete},
    {1203, method::role_grant},
    {1204, method::role_revoke},
};

struct request_header {
    bytes_view user;
    std::uint64_t auth_revision{};

    static void fields(auto& archive, auto& message) {
        archive(2, "username", message.user);
        archive(3, "auth_revision", message.auth_revision);
    }
};

/// Only for reading.
struct logged_request {
    std::optional<request_header> header; ///< requests of the v2 API have none
    std::optional<method> what;
    bytes_view content;

    static void fields(auto& archive, auto& message) {
        archive(100, "header", message.header);
        for (const auto& [number, what] : logged_methods) {
            std::optional<bytes_view> content;
            archive(number, "", content);
            if (content) {
                message.what = what;
                message.content = *content;
            }
        }
    }
};

/// Servers that import the same log must get the same hash, so the salt is derived from `seed`.
bytes repeatable_bcrypt(bytes_view password, bytes_view seed) {
    constexpr unsigned long cost = 10; // etcd's default
    constexpr std::size_t significant_size = 72;
    archive::sha256 mixed;
    mixed.add(seed);
    const bytes salt = mixed.finish();
    const bytes phrase{password.substr(0, significant_size)};
    const auto memory = std::make_unique<crypt_data>();
    const char* const setting = ::crypt_gensalt_rn(
        "$2b$", cost, salt.data(), archive::sha256::size, memory->setting, sizeof memory->setting
    );
    const char* const hash = ::crypt_rn(phrase.c_str(), setting, memory.get(), sizeof *memory);
    if (hash == nullptr || phrase.find('\0') != bytes::npos) {
        refuse("a password in the log cannot be hashed: import a snapshot of this member instead");
    }
    return hash;
}

/// Returns true for errors that follow from the request and the state by etcd's own rules. Any
/// other comes from a limit or a check that etcd may not have, so etcd may have acknowledged the
/// write.
bool fails_in_etcd_too(method what, kv::error failed) {
    using kv::error;
    switch (failed) {
    case error::no_space: // of users and roles, or the alarm
        return !kv::changes_access(what);
    case error::invalid_auth_management: // old versions grant any range
        return what != method::role_grant;
    case error::corrupt:
    case error::key_not_found:
    case error::compacted:
    case error::future_revision:
    case error::lease_not_found:
    case error::lease_exists:
    case error::empty_user:
    case error::empty_role:
    case error::no_root_user:
    case error::no_root_role:
    case error::user_exists:
    case error::user_not_found:
    case error::role_exists:
    case error::role_not_found:
    case error::role_not_granted:
    case error::permission_not_granted:
    case error::permission_not_given:
    case error::permission_denied:
    case error::invalid_password:
    case error::invalid_token:
        return true;
    default:
        return false;
    }
}

[[noreturn]] void refuse_logged_write(method what, kv::error failed) {
    const bool is_of_keys = what == method::put || what == method::txn;
    refuse(
        "a write that is only in the write-ahead log cannot be copied, and etcd may have "
        "acknowledged it: {}",
        is_of_keys && failed == kv::error::request_too_large
            ? fmt::format(
                  "too many keys begin with the same {} bytes. Start etcd, delete some of them, "
                  "and compact it",
                  kv::key_table::long_key_size
              )
            : fmt::format("{}. Start etcd, and import a snapshot of it", kv::status_of(failed).text)
    );
}

class log_replay {
public:
    log_replay(const etcd_database& from, key_copy& to)
        : copy_(to), auth_revision_(from.auth_revision()) {}

    void apply(method what, bytes_view request, const request_header& by) {
        if (!may_take_effect(what, request)) {
            return;
        }
        const kv::access_table& access = copy_.state().access();
        const bool checks_keys = needs_rights_on_keys(what, request);
        if (checks_keys && access.is_enabled() && by.auth_revision < auth_revision_) {
            return; // etcd has made the client log in again
        }
        const bytes user = checks_keys || kv::changes_access(what) ? kv::encode(kv::caller{by.user})
                                                                   : bytes{kv::server_caller};
        const std::uint64_t revision_before = access.revision();
        const kv::error failed = copy_.try_apply(what, as_order(what, request), user);
        if (failed != kv::error::none && !fails_in_etcd_too(what, failed)) {
            refuse_logged_write(what, failed);
        }
        auth_revision_ += what == method::auth_enable ? 0 : access.revision() - revision_before;
        denied_txn_count_ += what == method::txn && failed == kv::error::permission_denied ? 1 : 0;
    }

    /// Older versions of etcd do not check all rights inside of a Txn, so these are in doubt.
    [[nodiscard]] int denied_txn_count() const { return denied_txn_count_; }

private:
    /// The log also holds the questions for alarms.
    static bool may_take_effect(method what, bytes_view request) {
        return what == method::set_alarm
                   ? decoded<kv::alarm_request>(request, "an alarm").action != kv::alarm_action::get
                   : kv::examine(what, request).objection != kv::error::lease_ttl_too_large;
    }

    bool needs_rights_on_keys(method what, bytes_view request) {
        bool has_keys = what == method::put || what == method::delete_range || what == method::txn;
        if (what == method::lease_revoke) {
            const kv::lease_id lease{decoded<kv::lease_request>(request, "a lease").id};
            copy_.state().for_each_key_of(lease, [&](bytes_view /*key*/) { has_keys = true; });
        }
        return has_keys;
    }

    /// Does to a request what a server does before it proposes it.
    bytes as_order(method what, bytes_view request) {
        switch (what) {
        case method::lease_grant: {
            constexpr std::int64_t ttl_min = 2; // seconds, with the default settings of etcd
            auto grant = decoded<kv::lease_grant_request>(request, "a lease");
            grant.ttl = std::max(grant.ttl, ttl_min);
            return kv::encode(grant);
        }
        case method::user_add:
            return with_hash(decoded<kv::user_add_request>(request, "a user"));
        case method::user_change_password:
            return with_hash(decoded<kv::password_change_request>(request, "a user"));
        default:
            return bytes{request};
        }
    }

    /// etcd 3.4 logs passwords as they are.
    template <class Request>
    bytes with_hash(Request asked) {
        bytes hash{asked.hashed_password.value};
        if (hash.empty() && !asked.password.value.empty()) {
            const rows::digest sum = copy_.state().digest();
            const bytes seed = fmt::format("{} {} {}", sum.high, sum.low, asked.name.value);
            hash = base64(repeatable_bcrypt(asked.password.value, seed));
        }
        asked.password = {};
        asked.hashed_password = {hash};
        return kv::encode(asked);
    }

    key_copy& copy_;
    std::uint64_t auth_revision_; ///< as etcd counts it
    int denied_txn_count_ = 0;
};

void set_alarms(key_copy& in, kv::alarm_action action, const std::vector<kv::alarm_member>& all) {
    for (const kv::alarm_member& each : all) {
        const kv::alarm_request change{action, each.member_id, each.alarm};
        in.apply(method::set_alarm, kv::encode(change), "an alarm");
    }
}

} // namespace

void replay(const etcd_log& log, const etcd_database& database, key_copy& to) {
    const std::int64_t revision_before = to.state().revision();
    log_replay replaying{database, to};
    set_alarms(to, kv::alarm_action::activate, database.alarms());
    for (const bytes& each : log.requests()) {
        const auto request = kv::decode<logged_request>(each);
        if (request && request->header && request->what) {
            replaying.apply(*request->what, request->content, *request->header);
        }
    }
    set_alarms(to, kv::alarm_action::deactivate, std::vector(to.state().alarms()));
    if (const std::int64_t count = to.state().revision() - revision_before; count > 0) {
        to.note(fmt::format("{} revisions were only in the write-ahead log", count));
    }
    if (const std::optional<std::uint64_t> offset = log.torn_offset()) {
        to.note(fmt::format(
            "the last file of the log has an incomplete write at offset {}, as after a power "
            "failure. Like etcd, the import has ended the log there",
            *offset
        ));
    }
    if (log.unconfirmed_count() > 0) {
        to.note(fmt::format(
            "the last {} entries of the log are not marked as committed. They were applied, "
            "because etcd may have acknowledged them",
            log.unconfirmed_count()
        ));
    }
    if (replaying.denied_txn_count() > 0) {
        to.note(fmt::format(
            "{} transactions in the log lack permissions and were left out. etcd checks fewer "
            "permissions: to be sure, start it and import a snapshot",
            replaying.denied_txn_count()
        ));
    }
}

std::optional<logged_write> write_in(bytes_view entry) {
    const auto read = kv::decode<logged_request>(entry);
    if (!read || !read->header || !read->what) {
        return std::nullopt;
    }
    return logged_write{*read->what, read->content};
}

} // namespace conclave::migration
