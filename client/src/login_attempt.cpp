#include "client/src/login_attempt.hpp"

#include "common/kerberos/kerberos.hpp"

#include <conclave/digest_md5.hpp>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <fmt/format.h>

#include <random>

namespace conclave::client {

namespace asio = boost::asio;

namespace {

/// Ends before the execution context to which it posts, as the thread of Asio's resolver does.
class kerberos_thread final : public asio::execution_context::service {
public:
    using key_type = kerberos_thread;

    explicit kerberos_thread(asio::execution_context& owner) : service(owner) {}

    asio::thread_pool& pool() { return *pool_; }

private:
    void shutdown() override { pool_.reset(); }

    std::optional<asio::thread_pool> pool_{std::in_place, 1};
};

std::shared_ptr<sasl::exchange> make_exchange(const sasl_login& chosen, const std::string& host) {
    if (const auto* const known = std::get_if<password_login>(&chosen)) {
        std::random_device random;
        bytes nonce =
            fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
        return std::make_shared<sasl::digest_md5_client>(
            known->user, known->password, std::move(nonce)
        );
    }
    const auto& login = std::get<kerberos_login>(chosen);
    const bool is_host_literal = login.server_principal.empty() && !login.canonicalizes_host;
    return kerberos::make_initiator(
        {.principal = login.principal,
         .ticket_cache = login.ticket_cache,
         .keytab = login.keytab,
         .server_principal = is_host_literal ? login.service + '/' + host : login.server_principal,
         .service = login.service,
         .host = host}
    );
}

} // namespace

login_attempt::login_attempt(
    asio::any_io_executor home, const sasl_login& chosen, const std::string& host, callback done
)
    : home_(std::move(home))
    , may_block_(std::holds_alternative<kerberos_login>(chosen))
    , exchange_(make_exchange(chosen, host))
    , done_(std::make_shared<const callback>(std::move(done))) {}

void login_attempt::step(bytes received) {
    auto work = [home = home_,
                 exchange = exchange_,
                 done = std::weak_ptr{done_},
                 received = std::move(received)] {
        if (done.expired()) {
            return;
        }
        asio::post(home, [done, made = exchange->next(received)] {
            if (const auto waiting = done.lock()) {
                (*waiting)(made);
            }
        });
    };
    if (may_block_) {
        asio::execution_context& context = asio::query(home_, asio::execution::context);
        asio::post(asio::use_service<kerberos_thread>(context).pool(), std::move(work));
    } else {
        work();
    }
}

} // namespace conclave::client
