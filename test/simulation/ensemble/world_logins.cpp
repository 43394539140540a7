/// A SASL mechanism that answers late, and in any order between connections. It rejects the token
/// "wrong", continues after "more", and takes any other token as a proved name.
#include "test/simulation/ensemble/world.hpp"

namespace conclave::ensemble {

void world::check_token(server& at, const zookeeper::login_token& token) {
    const bool is_slow = !is_healing_ && disk_random_.chance(0.3);
    const nanoseconds takes =
        disk_random_.between(nanoseconds{1}, std::chrono::milliseconds{is_slow ? 2000 : 1});
    const sasl::outcome checked =
        token.content == "wrong"
            ? sasl::outcome{unexpected{"wrong token"}}
            : sasl::step{token.content, token.content != "more", token.content};
    const epoch began_in = at.running->current_ensemble_status().current_epoch;
    const auto answer = [this, &at, from = token.from, checked, began_in](core::server& here) {
        if (here.zookeeper_of(from).find_connection(from) == nullptr) {
            ++reached_.logins_abandoned;
        } else if (!here.is_serving() || here.current_ensemble_status().current_epoch != began_in) {
            ++reached_.logins_over_leader_change;
        }
        journal_.note('s', at.id.value, "has checked a token of connection {}", from.value);
        here.zookeeper_of(from).on_login(from, checked, clock_of(at));
    };
    events_.after(takes, [this, &at, answer, boot = at.boot] {
        if (at.is_running() && at.boot == boot) {
            input(at, answer);
        }
    });
}

} // namespace conclave::ensemble
