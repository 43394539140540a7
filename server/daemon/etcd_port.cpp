#include "server/daemon/etcd_port.hpp"

#include "server/daemon/etcd_metrics.hpp"
#include "server/daemon/etcd_settings.hpp"
#include "server/daemon/port_list.hpp"
#include "server/daemon/wall_clock.hpp"

#include <conclave/log_line.hpp>

#include <stdexcept>

namespace conclave {

etcd_port::etcd_port(
    core::server& replica, admin::server_view& view, etcd_snapshots& snapshots, net::core_loop& loop
)
    : replica_(replica)
    , view_(view)
    , snapshots_(snapshots)
    , loop_(loop)
    , calls_(
          replica,
          view.calls(),
          snapshots,
          [this] { return loop_.begin_input(); },
          [this] { return make_metrics(); }
      ) {}

std::string etcd_port::open(const configuration::settings& configured) {
    const configuration::etcd_options& options = configured.etcd;
    if (options.listeners.empty() && options.secure_listeners.empty()) {
        return {};
    }
    try {
        auto made = make_etcd_settings(configured);
        made.sessions.web.is_witness = replica_.is_witness();
        endpoint_ = std::make_unique<etcd::endpoint>(
            std::move(made),
            loop_.network().shards(),
            loop_.context(),
            [this]() -> boost::asio::io_context& { return loop_.tls_context(); },
            calls_
        );
    } catch (const std::runtime_error& problem) {
        if (!options.port_is_optional) {
            throw std::runtime_error{fmt::format(
                "the port for etcd clients ({}): {}", etcd_port_keys(configured), problem.what()
            )};
        }
        log(log_level::warning, "running without the port for etcd clients: {}", problem.what());
        return problem.what();
    }
    passwords_.emplace(loop_.context(), options.bcrypt_cost, [this](const auto& done) {
        replica_.etcd().on_password_result(done, loop_.begin_input());
    });
    loop_.set_other_clients([this] { return has_clients_; });
    loop_.set_call_receiver(std::bind_front(&etcd_port::deliver, this));
    return {};
}

void etcd_port::start(bool awaits_leader) {
    if (is_open()) {
        accept_with_leader(
            std::chrono::steady_clock::now() + std::chrono::seconds{awaits_leader ? 5 : 0}
        );
    }
}

void etcd_port::accept_with_leader(std::chrono::steady_clock::time_point deadline) {
    if (replica_.is_serving() || std::chrono::steady_clock::now() >= deadline) {
        return endpoint_->start();
    }
    accept_timer_.expires_after(std::chrono::milliseconds{2});
    accept_timer_.async_wait([this, deadline](const boost::system::error_code& error) {
        if (!error && !is_stopping_) {
            accept_with_leader(deadline);
        }
    });
}

void etcd_port::stop(const net::stop_limits& limits) {
    is_stopping_ = true;
    if (!is_open()) {
        return;
    }
    has_clients_ = true;
    endpoint_->stop(limits.clients, [this] {
        has_clients_ = false;
        static_cast<void>(loop_.begin_input()); // the end of the batch continues the stop
    });
}

void etcd_port::deliver(std::vector<kv::call_output> answers) {
    snapshots_.after_batch(answers);
    passwords_->run(replica_.etcd().take_password_tasks());
    if (!answers.empty()) { // their batch is over, so its time is not the present
        view_.calls().on_outputs(
            answers, {std::chrono::steady_clock::now().time_since_epoch(), wall_clock_ms()}
        );
    }
    console_calls_.deliver(answers);
    endpoint_->deliver(std::move(answers));
}

std::shared_ptr<const bytes> etcd_port::make_metrics() {
    const replica::instant now = loop_.begin_input();
    return std::make_shared<const bytes>(
        etcd_metrics_text(view_.measured_now(now), replica_, *endpoint_, now)
    );
}

} // namespace conclave
