/// The service Auth: logins, and passwords on their way into the log.
#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/state/access_reads.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/service/key_calls.hpp"
#include "server/core/etcd/service/service.hpp"

namespace conclave::etcd {

using kv::method;

namespace {

/// Calls `use` with the request of a UserAdd or a UserChangePassword, if it can be decoded.
template <class Function>
bool visit_password_request(const kv::call& what, Function use) {
    const auto visit = [&](auto asked) {
        if (asked) {
            use(*asked);
        }
        return asked.has_value();
    };
    return what.what == method::user_add
               ? visit(kv::decode<kv::user_add_request>(what.request))
               : visit(kv::decode<kv::password_change_request>(what.request));
}

} // namespace

/// Every member does this, because a step that has already been taken changes nothing.
void key_calls::require_login() {
    if (!settings_.requires_login || keys_.access().is_enabled()) {
        return;
    }
    const auto order = [this](method what, bytes_view request) {
        owner_.submit_order({}, what, kv::server_caller, request);
    };
    const kv::text_view root{kv::root_name};
    order(method::user_add, kv::encode(kv::user_add_request{root, {}, kv::user_options{true}}));
    order(method::role_add, kv::encode(kv::name_request{root}));
    order(method::user_grant, kv::encode(kv::user_grant_request{root, root}));
    order(method::auth_enable, {});
}

void key_calls::begin_auth_call(const kv::call& what) {
    if (what.what == method::auth_disable && settings_.requires_login) {
        return end(what.id, kv::error::invalid_auth_management);
    }
    if (what.what == method::authenticate) {
        return begin_login(what);
    }
    if (what.what == method::user_add || what.what == method::user_change_password) {
        return begin_password_change(what);
    }
    if (kv::changes_access(what.what)) {
        return begin_key_call(what);
    }
    const auto found = kv::read_access(keys_.access(), what.what, what.request);
    found ? answer(what.id, *found) : end(what.id, found.error());
}

void key_calls::await_password(
    const kv::call& what, bytes_view password, std::optional<bytes> expected_hash
) {
    const kv::error refused =
        passwords_.add(what, {what.id, bytes{password}, std::move(expected_hash)});
    if (refused != kv::error::none) {
        return end(what.id, refused);
    }
    output_.push_back({what.id, {}, nullptr, std::nullopt, kv::delay_news::under_way});
}

void key_calls::on_password_result(const kv::password_result& done) {
    if (const std::optional<kept_call> waiting = passwords_.finish(done)) {
        if (done.is_server_fault) {
            return end(done.of, kv::error::timeout); // clients retry this error
        }
        if (waiting->what == method::authenticate) {
            return finish_login(waiting->view(), done.hash);
        }
        output_.push_back({done.of, {}, nullptr, std::nullopt, kv::delay_news::ends});
        finish_password_change(waiting->view(), done.hash);
    }
}

// ---- logins ----

void key_calls::begin_login(const kv::call& what) {
    const auto asked = kv::decode<kv::authenticate_request>(what.request);
    if (!asked) {
        return end(what.id, kv::error::malformed_request);
    }
    if (!keys_.access().is_enabled()) {
        return end(what.id, kv::error::auth_not_enabled);
    }
    const kv::user_record* const user = keys_.access().find_user(asked->name.value);
    if (user == nullptr) {
        return end(what.id, kv::error::auth_failed);
    }
    if (!user->has_password) {
        return end(what.id, kv::error::no_password_user);
    }
    // No password has a zero byte. Such a guess costs nothing, so it must not reorder the queue.
    if (asked->password.value.find('\0') != bytes_view::npos) {
        return finish_login(what, {});
    }
    await_password(what, asked->password.value, user->password_hash);
}

void key_calls::finish_login(const kv::call& what, bytes_view verified_hash) {
    const bytes_view name = kv::decode<kv::authenticate_request>(what.request).value().name.value;
    if (verified_hash.empty()) {
        failed_logins_.line(
            rate_limited_log::time_point{host_.time_of_input().monotonic},
            log_level::warning,
            "login of an etcd client refused user=\"{}\" reason=\"wrong password\"",
            kv::key_text(name)
        );
        return end(what.id, kv::error::auth_failed);
    }
    const kv::user_record* const user = keys_.access().find_user(name);
    if (!keys_.access().is_enabled() || user == nullptr || user->password_hash != verified_hash) {
        return begin_login(what); // changed in the meantime
    }
    const bytes token =
        tokens_.issue(host_.password_key().value(), name, host_.time_of_input().wall_ms);
    answer(what.id, kv::encode(kv::authenticate_response{{}, {token}}));
}

// ---- new passwords ----

void key_calls::begin_password_change(const kv::call& what) {
    const bool is_readable = visit_password_request(what, [&](const auto& asked) {
        if (asked.password.value.empty() && !asked.hashed_password.value.empty()) {
            finish_password_change(what, base64_decoded(asked.hashed_password.value).value_or(""));
        } else {
            await_password(what, asked.password.value, std::nullopt);
        }
    });
    if (!is_readable) {
        end(what.id, kv::error::malformed_request);
    }
}

/// The password itself reaches neither the log nor another server.
void key_calls::finish_password_change(const kv::call& what, bytes_view hash) {
    if (hash.empty()) {
        return end(what.id, kv::error::invalid_password);
    }
    const bytes hashed = base64(hash);
    visit_password_request(what, [&](auto asked) {
        asked.password = {};
        asked.hashed_password = {hashed};
        begin_key_call({what.id, what.what, kv::encode(asked), false, what.user});
    });
}

} // namespace conclave::etcd
