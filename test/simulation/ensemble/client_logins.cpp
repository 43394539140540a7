/// Clients log in with SASL in the middle of other requests, and do not wait for the answers.
/// `world::check_token` plays the mechanism.
#include "test/simulation/ensemble/client.hpp"

namespace conclave::ensemble {

/// Each connection has its own name, so an answer that reaches another connection is noticed.
bytes client::login_name() const {
    return fmt::format("user-{}.", *connection_);
}

void client::ask_to_log_in(nanoseconds now) {
    const bool is_last = ++login_.token_count == 3 || random_.chance(0.5);
    login_.is_sent = is_last;
    login_.will_fail = is_last && !is_behaving_ && random_.chance(0.2);
    const bytes token = !is_last ? "more" : login_.will_fail ? "wrong" : login_name();
    const auto ask_for_identities = [&] {
        const std::int32_t id = next_id_++;
        send({id, opcode::who_am_i}, test::request_frame(id, opcode::who_am_i), now);
    };
    ask_for_identities();
    const std::int32_t id = next_id_++;
    send({id, opcode::sasl, token}, test::request_frame(id, opcode::sasl, token), now);
    ask_for_identities();
}

bool client::check_login(const test::received_frame& frame, const asked_request& request) {
    if (login_.is_rejected) {
        violated("L2: {} got a reply after its login was rejected", name());
    }
    if (request.type == opcode::who_am_i) {
        const bool has_name = frame.body.find(login_name()) != bytes::npos;
        if (has_name != login_.is_accepted) {
            violated("L1: {} has an identity that does not match its login", name());
        }
        return true;
    }
    if (request.type != opcode::sasl) {
        return false;
    }
    const bytes& token = request.path;
    login_.is_rejected = token == "wrong";
    login_.is_accepted = token == login_name();
    if (frame.header.error != (login_.is_rejected ? errc::auth_failed : errc::ok) ||
        (!login_.is_rejected && frame.text() != token)) {
        violated("L1: {} got a wrong answer to its token {}", name(), token);
    }
    reached_.logins_accepted += login_.is_accepted ? 1 : 0;
    reached_.logins_rejected += login_.is_rejected ? 1 : 0;
    return true;
}

} // namespace conclave::ensemble
