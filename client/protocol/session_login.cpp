/// The SASL login is part of the greeting, so no request is sent without its identity. The first
/// token is made before the handshake: a client without a ticket must neither open sessions nor
/// keep its old one alive.
#include "client/protocol/session_machine.hpp"

namespace conclave::client {

namespace {

/// No other request is in flight during a login, so any number serves.
constexpr xid login_xid{0};

} // namespace

void session_machine::begin_login() {
    login_ = running_login{login_stage::first_step, {}, false};
    outputs_.emplace_back(login_step{.is_first = true});
}

void session_machine::on_login_step(const sasl::outcome& made, time_point now) {
    expire_if_due(now);
    if (phase_ != phase::greeting || !login_) {
        return;
    }
    if (!made) {
        return fail_login(made.error(), now);
    }
    if (made->is_complete) {
        const bool is_read_only = login_->is_read_only;
        login_.reset();
        login_failure_count_ = 0;
        login_failure_.clear();
        return on_established(is_read_only, now);
    }
    login_->token = made->token.value_or(bytes{});
    if (login_->awaits == login_stage::first_step) {
        login_->awaits = login_stage::handshake;
        greet(now);
    } else {
        send_token();
    }
}

void session_machine::send_token() {
    login_->awaits = login_stage::reply;
    const jute::frame_scope frame{outgoing_};
    jute::writer{outgoing_}(request_header{login_xid, opcode::sasl}, login_->token);
}

void session_machine::on_login_reply(bytes_view payload, time_point now) {
    jute::reader in{payload};
    reply_header header;
    std::optional<bytes_view> token;
    in(header);
    if (header.error == errc::ok) {
        in(token);
    }
    if (!in.ok() || header.id != login_xid || login_->awaits != login_stage::reply) {
        return drop_connection(make_error_code(error::bad_reply), now);
    }
    if (header.error != errc::ok) {
        return fail_login("the server rejected the credentials; its log has the reason", now);
    }
    login_->awaits = login_stage::next_step;
    outputs_.emplace_back(login_step{.received = bytes{token.value_or(bytes_view{})}});
}

/// The fault may be that of one server, such as an old keytab, so there is one attempt for each. A
/// session that has worked waits for a renewed ticket or for the KDC as long as it lives.
void session_machine::fail_login(std::string reason, time_point now) {
    login_failure_ = std::move(reason);
    const bool awaits_ticket =
        login_->awaits == login_stage::first_step && state_ == session_state::suspended;
    const auto why = make_error_code(errc::auth_failed);
    if (!awaits_ticket && ++login_failure_count_ >= server_count_) {
        last_failure_ = why;
        return become_lost(why);
    }
    drop_connection(why, now);
}

std::string session_machine::login_failure() const {
    const bool awaits_kdc = login_ && login_->awaits == login_stage::first_step &&
                            std::holds_alternative<kerberos_login>(settings_.sasl);
    return awaits_kdc && login_failure_.empty()
               ? "no Kerberos ticket has arrived; check the KDC and DNS"
               : login_failure_;
}

std::error_code session_machine::expiry_reason() const {
    return make_error_code(login_failure_.empty() ? errc::session_expired : errc::auth_failed);
}

} // namespace conclave::client
