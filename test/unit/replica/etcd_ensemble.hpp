/// Replicas in memory, with short ways to call them as an etcd client.
#pragma once

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/lock_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

/// Calls go to the member `at`, with `token`. The hash of a password is the password backwards.
class etcd_ensemble : public replica_ensemble {
public:
    explicit etcd_ensemble(std::uint32_t count = 1, core::settings configured = {})
        : replica_ensemble(count, std::move(configured)) {
        for (std::uint32_t id = 1; id <= count; ++id) {
            start(id);
        }
        at = elect();
    }

    replica_driver& member() { return (*this)[at]; }

    [[nodiscard]] std::uint32_t follower() const { return leader() == 1 ? 2 : 1; }

    /// Begins a call and does nothing else.
    template <class Request>
    kv::call_id begin(kv::method what, const Request& request) {
        member().token = token;
        return member().begin(what, request);
    }

    /// Runs until nothing more happens.
    call_log& await(kv::call_id call) {
        do {
            settle();
        } while (hash_passwords(member().server().etcd().take_password_tasks()));
        return member().log_of(call);
    }

    template <class Request>
    call_log& call(kv::method what, const Request& request) {
        return await(begin(what, request));
    }

    template <class Answer = kv::header_response, class Request>
    owned_message<Answer> must(kv::method what, const Request& request) {
        call_log& ended = call(what, request);
        REQUIRE(kv::status_of(ended.end.value()).text == "");
        return ended.take<Answer>();
    }

    /// Opens a stream and sends one message.
    template <class Message>
    call_log& stream(kv::method what, const Message& message) {
        const kv::call_id opened = begin(what, kv::empty_request{});
        member().send(opened, message);
        return await(opened);
    }

    void cancel(kv::call_id which) { member().server().etcd().on_call_gone(which, member().now()); }

    /// @return false if there is no task
    bool hash_passwords(const std::vector<kv::password_task>& tasks) {
        for (const kv::password_task& each : tasks) {
            const bytes hash(each.password.rbegin(), each.password.rend());
            const bool fits = each.expected_hash.value_or(hash) == hash;
            member().server().etcd().on_password_result(
                {each.of, fits ? hash : bytes{}}, member().now()
            );
        }
        return !tasks.empty();
    }

    void grant_lease(std::int64_t id, std::int64_t ttl = 600) {
        must(kv::method::lease_grant, kv::lease_grant_request{ttl, id});
    }

    /// Adds a user with the password "secret", and with a role of the same name.
    void add_user(bytes_view name, const std::vector<kv::permission>& permissions = {}) {
        must(kv::method::user_add, kv::user_add_request{{name}, {"secret"}});
        must(kv::method::role_add, kv::name_request{{name}});
        must(kv::method::user_grant, kv::user_grant_request{{name}, {name}});
        for (const kv::permission& each : permissions) {
            must(kv::method::role_grant, kv::role_grant_request{{name}, each});
        }
    }

    /// Logs in as root afterwards.
    void enable_auth() {
        add_user("root");
        must(kv::method::auth_enable, kv::empty_request{});
        log_in("root");
    }

    bytes log_in(bytes_view name) {
        const kv::authenticate_request login{{name}, {"secret"}};
        return token =
                   must<kv::authenticate_response>(kv::method::authenticate, login)->token.value;
    }

    std::uint32_t at = 0;
    bytes token;
};

inline kv::watch_request watch_request_for(bytes_view key, bytes_view range_end = {}) {
    kv::watch_create_request created;
    created.key = key;
    created.range_end = range_end;
    return {created};
}

} // namespace conclave::test
