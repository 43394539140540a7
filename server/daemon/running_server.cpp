#include "server/daemon/running_server.hpp"

#include "server/daemon/admin_facts.hpp"
#include "server/daemon/backup_service.hpp"
#include "server/daemon/endpoint_settings.hpp"
#include "server/daemon/event_history.hpp"
#include "server/daemon/network_settings.hpp"
#include "server/daemon/old_data.hpp"
#include "server/daemon/operator_token.hpp"
#include "server/daemon/process_memory.hpp"
#include "server/daemon/replica_settings.hpp"
#include "server/daemon/start_facts.hpp"
#include "server/daemon/storage_size.hpp"
#include "server/ports/net/sockets/tls_keys.hpp"
#include "server/storage/stop_deadline.hpp"
#include "server/version.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <csignal>
#include <stdexcept>
#include <utility>

namespace conclave {

running_server::running_server(
    const configuration::loaded& read,
    const configuration::settings& configured,
    startup::facts found,
    const checkpoint_condition& checkpoint,
    const damage_log& findings
)
    : configured_(configured)
    , mechanism_(sasl::load_mechanism(configured))
    , storage_(make_storage_settings(configured), checkpoint)
    , settings_(make_replica_settings(
          configured,
          startup::plan_start(found).rules,
          storage_.identity().storage,
          mechanism_.has_value(),
          checkpoint.damage
      ))
    , replica_(settings_, storage_.state().tables())
    , view_(replica_, make_view_settings(configured))
    , words_(
          view_,
          [&configured](bytes_view word) {
              return configuration::allows_four_letter_word(configured, word);
          }
      )
    , loop_(
          make_network_settings(configured),
          replica_,
          storage_,
          storage_.state(),
          make_word_port(configured)
      )
    , disk_stopper_(storage_)
    , declared_check_(read, replica_, loop_.context(), [this] { return listed(); })
    , signals_(loop_.context(), SIGTERM, SIGINT)
    , tick_timer_(loop_.context()) {
    storage_.recover_into(replica_, std::bind_front(&storage_upkeep::post, &upkeep_));
    found.store.exists = true;
    found.store.has_history = replica_.has_history();
    announce_plan(found);
    if (!replica_.has_history()) {
        last_backup_.forget();
    }
    if (replica_.is_witness()) {
        begin_as_witness();
    }
    scrubber_.emplace(
        storage_, scrub_schedule{configured.scrub, scrub_phase(), checkpoint.reuse_count}, findings
    );
    if (configuration::is_ensemble(configured)) {
        if (!replica_.has_history()) {
            new_mark_.set();
        }
        ensemble_ = std::make_unique<ensemble_services>(
            read, settings_.boot, storage_, *scrubber_, replica_, loop_
        );
    }
    if (mechanism_) {
        logins_.emplace(
            *mechanism_, configured.sasl, std::bind_front(&net::core_loop::on_login, &loop_)
        );
        loop_.set_login_port(*logins_);
    }
    if (configured.core.is_audited) {
        audit_ = std::make_unique<audit_log>(configured.audit_file);
        const auto append = [this](auto events) {
            audit_->append(std::move(events));
        };
        loop_.set_audit(append);
        view_.set_audit(append);
    }
    loop_.set_revocation_receiver(
        std::bind_front(&tls::revocations::replace, configured.client_tls.revoked)
    );
    reporter_.emplace(
        loop_.context(), view_, settings_, ensemble_ ? &ensemble_->network() : nullptr
    );
    missing_ports_.etcd = etcd_.open(configured);
    upkeep_.set_drain(std::bind_front(&etcd_port::drain, &etcd_));
    open_endpoint(read);
    if (replica_.etcd().keys().is_active()) {
        retire_etcd_data(configured);
    }
    loop_.call_when_started([this] {
        // A checkpoint may be due at once, and without runs it takes a page of heap for each
        // replayed write. The next review acts on the result.
        static_cast<void>(storage_.review_upkeep(replica_.last_applied()));
        if (endpoint_) {
            endpoint_->start();
        }
        etcd_.start();
    });
}

void running_server::run(const member_observer& observer) {
    signals_.async_wait([this](const boost::system::error_code& error, int number) {
        if (!error) {
            log(log_level::info, "stopping signal={}", number);
            set_stop_deadline(stop_deadline_, stop_time_max());
            has_new_founders_ = false;
            stop();
        }
    });
    tick_later();
    reporter_->start(observer, [this] { stop(); });
    upkeep_.post(reported::space_changed{});
    loop_.run();
    if (upkeep_.damage() || upkeep_.is_usable_again()) {
        return;
    }
    if (ensemble_) {
        ensemble_->keep_proved_copy();
    }
    endpoint_.reset();
    if (!needs_restart()) {
        review_new_mark();
    }
}

void running_server::stop() {
    if (!has_new_founders_) { // no service manager would restart a process that exits with 0
        storage_.expect_exit();
    }
    if (std::exchange(is_stopping_, true)) {
        return;
    }
    reporter_->stop();
    const net::stop_limits limits;
    etcd_.stop(limits);
    loop_.stop(limits);
}

double running_server::scrub_phase() const {
    const auto& members = settings_.ensemble.members;
    const auto later_count = std::ranges::count_if(members, [this](const zab::member& each) {
        return each.id > settings_.self;
    });
    return 1 - static_cast<double>(later_count) / static_cast<double>(members.size() + 1);
}

void running_server::begin_as_witness() const {
    if (!replica_.has_other_voters()) {
        throw std::runtime_error{settings_.damage + ". " + restore_advice(configured_)};
    }
    log(log_level::error,
        "the checkpoint is damaged, so this server stops serving and votes with its log until "
        "the leader has sent it a snapshot. If all voters stay damaged, restore a backup");
}

/// A port that is taken does not keep clients from being served, as with ZooKeeper.
void running_server::open_endpoint(const configuration::loaded& read) {
    admin::endpoint_settings made = make_endpoint_settings(read);
    if (!made.door && !made.metrics_door) {
        return;
    }
    if (made.door && made.credentials.token.empty()) {
        operator_token kept = keep_operator_token(read.values.data_directory);
        made.credentials.token = std::move(kept.text);
        made.credentials.token_file = std::move(kept.file);
    }
    made.clients = {
        [this](
            zookeeper::peer_address peer,
            const identities& granted,
            admin::local_client_port::receiver receiver
        ) { return loop_.open_local(std::move(peer), granted, std::move(receiver)); },
        [this](zookeeper::connection_id from, bytes_view frames) {
            loop_.send_local(from, frames);
        },
        [this](zookeeper::connection_id gone) {
            loop_.close_local(gone);
        }};
    made.calls = etcd_.console();
    made.backups = make_backup_port(storage_, replica_, last_backup_);
    made.past = make_past_events_port(storage_);
    if (audit_) {
        made.audit = [this](replica::audit_event event) {
            audit_->append({std::move(event)});
        };
    }
    try {
        endpoint_ = std::make_unique<admin::endpoint>(
            std::move(made),
            [this](admin::core_gate::question question) {
                boost::asio::post(loop_.context(), [this, question = std::move(question)] {
                    const auto answer = [this, question] {
                        question(view_, loop_.begin_input());
                    };
                    question.needs_whole_state ? loop_.when_state_is_whole(answer)
                                               : declared_check_.run_before(answer);
                });
            }
        );
        view_.set_console(endpoint_->url());
    } catch (const std::runtime_error& problem) {
        log(log_level::error, "running without the admin endpoint: {}", problem.what());
        missing_ports_.admin = problem.what();
    }
}

net::word_port running_server::make_word_port(const configuration::settings& configured) {
    return {
        [&configured](bytes_view word) {
            // A refusal must not wait for an argument that may never come.
            const std::optional<std::size_t> size = admin::word_argument_size(word);
            return size && !configuration::allows_four_letter_word(configured, word) ? 0 : size;
        },
        [this](bytes_view tenant, bytes_view word, bytes_view argument, replica::instant now) {
            return words_.answer(word, argument, now, tenant);
        },
        [this](bytes_view tenant, bytes_view word, const net::word_port::receiver& reply) {
            return listed_words_.try_add(tenant, word, reply);
        }};
}

admin::view_settings running_server::make_view_settings(const configuration::settings& configured) {
    admin::view_settings made;
    made.version = protocol_version;
    made.configured = make_configuration_facts(configured);
    made.handshake_timeout = configured.core.limits.handshake_timeout;
    made.sizes = [this] {
        return admin::directory_sizes{storage_.state().size(), storage_.log_thread().size()};
    };
    made.network = [this] {
        const net::network_counters& counted = loop_.network().counters();
        return admin::network_facts{
            counted.rejected,
            counted.closed,
            counted.handshakes_open,
            counted.handshakes_failed,
            counted.handshakes_refused};
    };
    made.links = [this] {
        return ensemble_ == nullptr ? std::vector<admin::link_facts>{}
                                    : make_link_facts(ensemble_->network().status());
    };
    made.metrics = {
        {[this](auto& out, auto /*now*/) { storage_.add_metrics(out); }, false},
        {std::bind_front(&last_backup::add_metrics, &last_backup_)},
        {[](auto& out, auto /*now*/) {
            net::add_certificate_metrics(out);
        }}};
    made.scrub = [this] {
        return scrubber_->facts();
    };
    made.request_scrub = [this] {
        return scrubber_->request_pass();
    };
    made.admin_address = [this, &configured] {
        return endpoint_ == nullptr || !configured.admin_enabled
                   ? std::string{"none"}
                   : admin_address_text(configured, endpoint_->ports().front());
    };
    made.etcd_addresses = [this, &configured] {
        return etcd_.is_open() ? etcd_addresses_text(configured.etcd) : std::string{};
    };
    made.etcd_addresses_of_tenant =
        std::bind_front(etcd_addresses_of_tenant, std::cref(configured));
    for (const net::tenant_listener& each : tenant_listeners(configured, false)) {
        made.tenant_client_ports[each.tenant] = each.at.port;
    }
    made.summaries = [this] {
        return std::vector{
            make_summary("fsynctime", storage_.sync_statistics()),
            make_summary("snapshottime", storage_.state().statistics())};
    };
    return made;
}

/// Gives each module its periodic work.
void running_server::tick_later() {
    constexpr std::chrono::milliseconds interval{500};
    tick_timer_.expires_after(interval);
    tick_timer_.async_wait([this](const boost::system::error_code& error) {
        if (error) {
            return;
        }
        tick_later();
        if (is_stopping_) { // peers end a link that carries no reports
            view_.look_around(loop_.begin_input());
            return;
        }
        if (!std::exchange(has_started_, true)) {
            finish_start();
        }
        upkeep_.review();
        etcd_snapshots_.review();
        view_.look_around(loop_.begin_input());
        if (replica_.last_applied() > zxid{}) {
            storage_.end_initialization();
        }
        review_new_mark();
        follow_declared_members();
    });
}

void running_server::review_new_mark() {
    const bool is_leftover = replica_.current_availability() == replica::availability::leftover;
    if (!replica_.is_new() && !is_leftover && std::exchange(may_have_new_mark_, false)) {
        storage_.in_background([mark = new_mark_] { mark.remove(); });
    }
}

void running_server::finish_start() const {
    log_ports(configured_, missing_ports_); // after the other lines of the start
    reuse_large_blocks();
    release_code_pages();
}

void running_server::follow_declared_members() {
    if (settings_.has_declared_members && !is_stopping_ && !ensemble_->follow_declared_members()) {
        has_new_founders_ = true;
        stop();
    }
}

} // namespace conclave
