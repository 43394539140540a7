#include "server/daemon/etcd_port.hpp"

#include "server/daemon/etcd_settings.hpp"
#include "server/daemon/network_settings.hpp"
#include "server/daemon/port_list.hpp"
#include "server/daemon/wall_clock.hpp"
#include "server/ports/admin/metrics/etcd_names.hpp"
#include "server/ports/admin/metrics/tenant_metrics.hpp"
#include "server/ports/etcd/metrics_text.hpp"
#include "server/version.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/post.hpp>

#include <ranges>
#include <stdexcept>

namespace conclave {

std::string etcd_port::open(const configuration::settings& configured) {
    const configuration::etcd_options& options = configured.etcd;
    if (options.listeners.empty() && options.secure_listeners.empty() &&
        tenant_listeners(configured, true).empty()) {
        return {};
    }
    try {
        auto made = make_etcd_settings(configured);
        endpoint_ = std::make_unique<etcd::endpoint>(
            std::move(made),
            loop_.network().shards(),
            loop_.context(),
            [this]() -> boost::asio::io_context& { return loop_.tls_context(); },
            static_cast<etcd::call_port&>(*this)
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
    watch_health(replica_.etcd());
    passwords_.emplace(loop_.context(), options.bcrypt_cost, [this](const auto& done) {
        replica_.on_password_result(done, loop_.begin_input());
    });
    loop_.set_other_clients([this] { return has_clients_; });
    loop_.set_call_receiver(std::bind_front(&etcd_port::deliver, this));
    return {};
}

void etcd_port::watch_health(etcd::service& of) {
    of.maintenance().set_obstacle_source([this](replica::instant now) {
        const admin::ensemble_health health = view_.health_now(now);
        const admin::finding* const worst = health.first_with(admin::probe_effect::out_of_service);
        return worst == nullptr ? bytes_view{} : worst->reason;
    });
}

void etcd_port::start() {
    if (is_open()) {
        follow_availability();
        endpoint_->start();
    }
}

void etcd_port::follow_availability() {
    endpoint_->set_available(
        !is_draining_ && !replica::sends_clients_away(replica_.current_availability())
    );
}

void etcd_port::drain(std::function<void()> then) {
    if (is_draining_) {
        return;
    }
    if (!is_open() || has_clients_ || endpoint_->connection_count() == 0) {
        return then();
    }
    is_draining_ = true;
    follow_availability();
    constexpr std::chrono::milliseconds drain_time{500};
    drain_timer_.expires_after(drain_time);
    drain_timer_.async_wait([then = std::move(then)](const boost::system::error_code&) { then(); });
}

void etcd_port::stop(const net::stop_limits& limits) {
    drain_timer_.cancel();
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
    follow_availability();
    // Reports carry the client URLs for MemberList, which a client may call right after the start.
    if (view_.needs_early_report()) {
        boost::asio::post(loop_.context(), [this] { view_.look_around(loop_.begin_input()); });
    }
    tenants::etcd_port_work work = replica_.take_etcd_port_work();
    snapshots_.after_batch(work.snapshots, answers);
    passwords_->run(std::move(work.passwords));
    observe(answers);
    console_calls_.deliver(answers);
    answers.append_range(std::exchange(refusals_, {}));
    endpoint_->deliver(std::move(answers));
    for (const std::uint32_t each : work.closings) {
        endpoint_->cut_off(each);
    }
}

/// Null if no tenant serves the connection.
admin::call_observer* etcd_port::observer_of(std::uint32_t connection) {
    const auto& listed = replica_.tenants().etcd_connections();
    const tenants::tenant* const own = listed.find(connection);
    return own != nullptr || !listed.contains(connection) ? &view_.calls_of(own) : nullptr;
}

void etcd_port::observe(std::span<const kv::call_output> answers) {
    if (answers.empty()) {
        return;
    }
    // Their batch is over, so its time is not the present.
    const replica::instant now{
        std::chrono::steady_clock::now().time_since_epoch(), wall_clock_ms()};
    const auto share_connection = [](const kv::call_output& one, const kv::call_output& next) {
        return one.to.connection == next.to.connection;
    };
    for (const auto run : answers | std::views::chunk_by(share_connection)) {
        if (admin::call_observer* const observer = observer_of(run.front().to.connection)) {
            observer->on_outputs(run, now);
        }
    }
}

// ---- the calls of clients ----

bool etcd_port::on_open(
    std::uint32_t connection, bytes_view tenant, bytes_view peer, bool is_encrypted
) {
    if (tenant.empty()) {
        return true;
    }
    const bool is_admitted = replica_.open_calls(tenant, connection, peer, loop_.begin_input());
    if (is_admitted) {
        watch_health(*replica_.etcd_of(connection));
        replica_.etcd_of(connection)->limit_client_urls(connection, is_encrypted);
    }
    return is_admitted;
}

bool etcd_port::wants_call(const kv::call& what) const {
    const etcd::service* const own = std::as_const(replica_).etcd_of(what.id.connection);
    return own == nullptr || own->wants_call(what);
}

bool etcd_port::wants_message(kv::call_id from) const {
    const etcd::service* const own = std::as_const(replica_).etcd_of(from.connection);
    return own == nullptr || own->wants_message(from);
}

/// A connection without a tenant is being closed, but its last calls may still arrive.
std::size_t etcd_port::begin(std::span<const kv::call> calls) {
    const replica::instant now = loop_.begin_input();
    const std::uint32_t connection = calls.front().id.connection;
    etcd::service* const own = replica_.etcd_of(connection);
    if (own == nullptr) {
        refusals_.push_back({calls.front().id, {}, nullptr, kv::error::stopped});
        return 1;
    }
    const std::size_t count = own->on_calls(calls, now);
    observer_of(connection)->on_calls(calls.first(count), now);
    return count;
}

void etcd_port::on_message(kv::call_id from, bytes_view message) {
    if (etcd::service* const own = replica_.etcd_of(from.connection)) {
        own->on_call_message(from, message, loop_.begin_input());
    }
}

void etcd_port::on_sent(kv::call_id of, std::size_t size) {
    snapshots_.on_sent(of, size);
    if (etcd::service* const own = replica_.etcd_of(of.connection)) {
        own->on_call_sent(of, size, loop_.begin_input());
    }
}

void etcd_port::on_gone(kv::call_id gone) {
    const replica::instant now = loop_.begin_input();
    if (etcd::service* const own = replica_.etcd_of(gone.connection)) {
        own->on_call_gone(gone, now);
        observer_of(gone.connection)->on_gone(gone, now);
    }
    snapshots_.on_gone(gone);
}

void etcd_port::on_closed(std::uint32_t connection) {
    static_cast<void>(loop_.begin_input()); // see `call_dispatcher::report_ends`
    replica_.close_calls(connection);
}

std::shared_ptr<const bytes> etcd_port::metrics(std::uint32_t connection) {
    const replica::instant now = loop_.begin_input();
    if (const auto& listed = replica_.tenants().etcd_connections(); listed.contains(connection)) {
        const tenants::tenant* const own = listed.find(connection);
        auto view = own != nullptr ? view_.of_tenant(own->name()) : std::nullopt;
        return std::make_shared<const bytes>(
            view ? admin::metrics_for_tenant(*view, {}, now) : bytes{}
        );
    }
    prometheus::exposition out;
    out.label("conclave_build_info", "Version of the server", {"version", program_version});
    admin::add_etcd_names(out, view_.measured_now({}, now), view_);
    etcd::add_metrics(out, *endpoint_);
    return std::make_shared<const bytes>(out.take() + view_.registered_metrics(true, now));
}

} // namespace conclave
