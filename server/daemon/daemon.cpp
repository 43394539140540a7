#include "server/daemon/daemon.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/server.hpp"
#include "server/daemon/admin_facts.hpp"
#include "server/daemon/audit_log.hpp"
#include "server/daemon/backup_service.hpp"
#include "server/daemon/console_calls.hpp"
#include "server/daemon/damage_mark.hpp"
#include "server/daemon/damaged_state.hpp"
#include "server/daemon/descriptor_plan.hpp"
#include "server/daemon/endpoint_settings.hpp"
#include "server/daemon/ensemble_services.hpp"
#include "server/daemon/etcd_calls.hpp"
#include "server/daemon/etcd_metrics.hpp"
#include "server/daemon/etcd_settings.hpp"
#include "server/daemon/event_history.hpp"
#include "server/daemon/network_settings.hpp"
#include "server/daemon/new_member_mark.hpp"
#include "server/daemon/old_data.hpp"
#include "server/daemon/operator_token.hpp"
#include "server/daemon/port_list.hpp"
#include "server/daemon/process_memory.hpp"
#include "server/daemon/restore_advice.hpp"
#include "server/daemon/scrubber.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/daemon/start_settings.hpp"
#include "server/daemon/storage.hpp"
#include "server/daemon/storage_upkeep.hpp"
#include "server/daemon/takeover_guard/takeover_record.hpp"
#include "server/daemon/wall_clock.hpp"
#include "server/daemon/word_queue.hpp"
#include "server/ports/admin/api/leadership_log.hpp"
#include "server/ports/admin/commands/four_letter_words.hpp"
#include "server/ports/admin/endpoint.hpp"
#include "server/ports/etcd/password_workers.hpp"
#include "server/ports/net/core_loop.hpp"
#include "server/ports/sasl/login_service.hpp"
#include "server/version.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <csignal>
#include <stdexcept>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

/// Ends the disk's threads, which report to the loop, before the loop goes; also if something
/// behind it cannot be constructed.
class disk_stopper {
public:
    explicit disk_stopper(storage& disk) : disk_(disk) {}

    ~disk_stopper() { disk_.stop(); }

    disk_stopper(const disk_stopper&) = delete;
    disk_stopper& operator=(const disk_stopper&) = delete;

private:
    storage& disk_;
};

/// In order of construction; destroyed in reverse.
class daemon::parts {
public:
    parts(
        const configuration::loaded& read,
        const configuration::settings& configured,
        bool is_first_start,
        const std::string& damage,
        const damage_log& findings
    )
        : configured_(configured)
        , mechanism_(sasl::load_mechanism(configured))
        , storage_(configured, !damage.empty())
        , settings_(make_start_settings(
              configured, storage_, mechanism_.has_value(), is_first_start, damage
          ))
        , replica_(settings_, storage_.tables())
        , view_(replica_, make_view_settings(configured))
        , words_(
              view_,
              [&configured](bytes_view word) {
                  return configuration::allows_four_letter_word(configured, word);
              }
          )
        , loop_(make_network_settings(configured), replica_, storage_, storage_, make_word_port())
        , disk_stopper_(storage_)
        , declared_check_(read, replica_, loop_.context(), [this] { return listed(); })
        , signals_(loop_.context(), SIGTERM, SIGINT)
        , storage_timer_(loop_.context()) {
        storage_.recover_into(replica_, upkeep_.reports());
        report_old_data(configured);
        if (replica_.is_witness()) {
            begin_as_witness();
        }
        // A witness has no checkpoint that could be scrubbed, or could replace a part of its log.
        const configuration::scrub_options no_scrub{.interval = {}};
        scrubber_.emplace(
            storage_,
            replica_.is_witness() ? no_scrub : configured.scrub,
            findings,
            upkeep_.reports_of_scrub()
        );
        if (configuration::is_ensemble(configured)) {
            if (!replica_.has_history()) {
                new_mark_.set();
            }
            ensemble_ = std::make_unique<ensemble_services>(
                read, settings_.boot, storage_, upkeep_, *scrubber_, replica_, loop_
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
            view_.calls().set_audit(append);
        }
        open_etcd_port(configured);
        open_endpoint(read);
        if (replica_.etcd().keys().is_active()) {
            retire_etcd_data(configured);
        }
        loop_.call_when_started([this] {
            // A checkpoint may be due at once, and without runs it takes a page of heap for each
            // replayed write. The next review acts on the result.
            static_cast<void>(storage_.review_upkeep(replica_));
            if (endpoint_) {
                endpoint_->start();
            }
            if (etcd_) {
                accept_etcd_clients(std::chrono::steady_clock::now());
            }
        });
    }

    ~parts() = default;
    parts(const parts&) = delete;
    parts& operator=(const parts&) = delete;

    void run(const member_observer& observer) {
        if (observer) {
            show_members_after({}, observer);
        }
        signals_.async_wait([this](const boost::system::error_code& error, int number) {
            if (!error) {
                log(log_level::info, "stopping signal={}", number);
                has_new_founders_ = false;
                stop();
            }
        });
        look_after_storage();
        upkeep_.post_space_review();
        loop_.run();
        endpoint_.reset();
        new_mark_.keep_if(replica_.is_new() || needs_restart());
    }

    /// Clients of both protocols get the same time for the answers to their writes.
    void stop() {
        if (std::exchange(is_stopping_, true)) {
            return;
        }
        storage_timer_.cancel();
        storage_.expect_exit();
        const net::stop_limits limits;
        if (etcd_) {
            has_etcd_clients_ = true;
            etcd_->stop(limits.clients, [this] {
                has_etcd_clients_ = false;
                static_cast<void>(loop_.begin_input()); // the end of the batch continues the stop
            });
        }
        loop_.stop(limits);
    }

    [[nodiscard]] bool has_other_voters() const { return replica_.has_other_voters(); }

    [[nodiscard]] bool is_stopping() const { return is_stopping_ && !has_new_founders_; }

    /// It has stopped in order to start again with `listed`.
    [[nodiscard]] bool has_new_founders() const { return has_new_founders_; }

    [[nodiscard]] server_list listed() const {
        return ensemble_ ? ensemble_->listed() : configured_.members;
    }

    [[nodiscard]] damage_log findings() const {
        const admin::scrub_facts now = scrubber_->facts();
        return {now.damage_count, now.last_damage};
    }

    [[nodiscard]] bool needs_restart() const { return replica_.needs_restart(); }

    /// Why the state must not be used any more; empty if it may.
    [[nodiscard]] const std::string& quarantine() const { return replica_.quarantine(); }

    void keep_proved_copy() const {
        if (ensemble_) {
            ensemble_->keep_proved_copy();
        }
    }

private:
    void begin_as_witness() const {
        if (!replica_.has_other_voters()) {
            throw std::runtime_error{settings_.damage + ". " + restore_advice(configured_)};
        }
        log(log_level::error,
            "{}. This server stops serving, and votes with its log until the other servers have a "
            "majority without it. Then it repairs itself. If all voters are damaged, restore a "
            "backup",
            settings_.damage);
    }

    void show_members_after(std::chrono::milliseconds pause, const member_observer& observer) {
        observer_timer_.expires_after(pause);
        observer_timer_.async_wait([this, &observer](const boost::system::error_code& error) {
            if (error || is_stopping_) {
                return;
            }
            member_view now{
                replica_.members_in_force(),
                replica_.etcd().is_published(),
                replica_.is_serving(),
                ensemble_->network().is_dropped(),
                awaits_vote(),
                replica_.current_ensemble_status().role == zab::role::following_syncing};
            for (const net::peer_status& each : ensemble_->network().status()) {
                if (each.link) {
                    now.linked.push_back(each.id);
                }
            }
            now.bootstrap_obstacles = admin::obstacles_to_bootstrap(replica_.election());
            const std::optional<std::chrono::milliseconds> next = observer(now);
            next ? show_members_after(*next, observer) : stop();
        });
    }

    /// Scripts stop the next server as soon as this one is ready, so its vote must count by then.
    [[nodiscard]] bool awaits_vote() const {
        const zab::member* const own = replica_.members_in_force().find(settings_.self);
        return ensemble_ != nullptr && own != nullptr &&
               (own->is_voter ? own->storage != settings_.storage : replica::awaits_vote(*own));
    }

    void report_old_data(const configuration::settings& configured) const {
        const auto found = replica_.has_history() ? std::nullopt : find_old_data(configured);
        if (found && found->prevents_start) {
            throw std::runtime_error{found->text};
        }
        if (found) {
            log_line(log_level::warning, found->text);
        }
    }

    /// A port that is taken does not keep clients from being served, as with ZooKeeper.
    void open_endpoint(const configuration::loaded& read) {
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
        made.calls = etcd_ ? &console_calls_ : nullptr;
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

    void open_etcd_port(const configuration::settings& configured) {
        const configuration::etcd_options& options = configured.etcd;
        if (options.listeners.empty() && options.secure_listeners.empty()) {
            return;
        }
        try {
            auto made = make_etcd_settings(configured);
            made.sessions.web.is_witness = replica_.is_witness();
            etcd_ = std::make_unique<etcd::endpoint>(
                std::move(made),
                loop_.network().shards(),
                loop_.context(),
                [this]() -> boost::asio::io_context& { return loop_.tls_context(); },
                etcd_calls_
            );
        } catch (const std::runtime_error& problem) {
            if (!options.port_is_optional) {
                throw std::runtime_error{fmt::format(
                    "the port for etcd clients ({}): {}", etcd_port_keys(configured), problem.what()
                )};
            }
            missing_ports_.etcd = problem.what();
            log(log_level::warning, "running without the port for etcd clients: {}", problem.what()
            );
            return;
        }
        passwords_.emplace(loop_.context(), options.bcrypt_cost, [this](const auto& done) {
            replica_.etcd().on_password_result(done, loop_.begin_input());
        });
        loop_.set_other_clients([this] { return has_etcd_clients_; });
        loop_.set_call_receiver([this](std::vector<kv::call_output> answers) {
            etcd_snapshots_.after_batch(answers);
            passwords_->run(replica_.etcd().take_password_tasks());
            deliver_to_etcd_clients(std::move(answers));
        });
    }

    /// After a takeover, connections wait for the first leader: a watch that is refused for lack of
    /// one makes Kubernetes list all its objects again.
    void accept_etcd_clients(std::chrono::steady_clock::time_point began) {
        using namespace std::chrono_literals;
        if (!settings_.bootstraps_at_once || !configured_.named.is_set() || replica_.is_serving() ||
            std::chrono::steady_clock::now() - began > 5s) {
            return etcd_->start();
        }
        accept_timer_.expires_after(2ms);
        accept_timer_.async_wait([this, began](const boost::system::error_code& error) {
            if (!error && !is_stopping_) {
                accept_etcd_clients(began);
            }
        });
    }

    void deliver_to_etcd_clients(std::vector<kv::call_output> answers) {
        if (!answers.empty()) { // their batch is over, so its time is not the present
            view_.calls().on_outputs(
                answers, {std::chrono::steady_clock::now().time_since_epoch(), wall_clock_ms()}
            );
        }
        console_calls_.deliver(answers);
        etcd_->deliver(std::move(answers));
    }

    std::shared_ptr<const bytes> make_etcd_metrics() {
        const replica::instant now = loop_.begin_input();
        return std::make_shared<const bytes>(
            etcd_metrics_text(view_.measured_now(now), replica_, *etcd_, now)
        );
    }

    net::word_port make_word_port() {
        return {
            &admin::word_argument_size,
            [this](bytes_view word, bytes_view argument, replica::instant now) {
                return words_.answer(word, argument, now);
            },
            [this](bytes_view word, const net::word_port::receiver& reply) {
                return listed_words_.try_add(word, reply);
            }};
    }

    admin::view_settings make_view_settings(const configuration::settings& configured) {
        admin::view_settings made;
        made.version = protocol_version;
        made.configured = make_configuration_facts(configured);
        made.handshake_timeout = configured.core.limits.handshake_timeout;
        made.sizes = [this] {
            return admin::directory_sizes{storage_.checkpoint_size(), storage_.log_size()};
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
        made.log_queue_size = [this] {
            return storage_.log_queue_size();
        };
        made.upkeep = std::bind_front(make_upkeep_facts, std::cref(last_backup_));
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
            return etcd_ ? etcd_addresses_text(configured.etcd) : std::string{};
        };
        made.key_quota = settings_.keys.quota;
        made.etcd_needs_certificates =
            configured.etcd.authentication == configuration::client_auth::need;
        made.summaries = [this] {
            return std::vector{
                make_summary("fsynctime", storage_.sync_statistics()),
                make_summary("snapshottime", storage_.checkpoint_statistics())};
        };
        return made;
    }

    void look_after_storage() {
        constexpr std::chrono::milliseconds interval{500};
        storage_timer_.expires_after(interval);
        storage_timer_.async_wait([this](const boost::system::error_code& error) {
            if (!error) {
                if (!std::exchange(has_started_, true)) {
                    log_ports(configured_, missing_ports_); // after the other lines of the start
                    reuse_large_blocks();
                    release_code_pages();
                }
                upkeep_.review();
                view_.look_around(loop_.begin_input());
                if (!configured_.named.is_set()) { // its observer reports in etcd's words
                    report_state();
                }
                if (replica_.last_applied() > zxid{}) {
                    storage_.end_initialization();
                }
                new_mark_.keep_if(replica_.is_new());
                look_after_storage();
                follow_declared_members();
            }
        });
    }

    void follow_declared_members() {
        if (settings_.has_declared_members && !is_stopping_ &&
            !ensemble_->follow_declared_members()) {
            has_new_founders_ = true;
            stop();
        }
    }

    void report_state() {
        using enum start_report::state;
        const auto time = std::chrono::steady_clock::now();
        start_report::state state = awaits_vote() ? waiting : serving;
        if (!replica_.is_serving()) {
            const admin::leadership_facts facts =
                admin::leadership_of(view_, {time.time_since_epoch(), wall_clock_ms()});
            leadership_log_.look(facts);
            // A witness never catches up, so its start must end like one without a leader.
            state =
                facts.ensemble.leader == server_id{} || facts.is_witness ? waiting : catching_up;
        }
        notify_systemd(start_report_.update(state, time));
    }

    const configuration::settings& configured_;
    missing_ports missing_ports_;
    std::optional<sasl::mechanism> mechanism_;
    storage storage_;
    last_backup last_backup_{configured_.data_directory};
    core::settings settings_;
    core::server replica_;
    admin::server_view view_;
    admin::leadership_log leadership_log_;
    start_report start_report_;
    admin::four_letter_words words_;
    net::core_loop loop_;
    storage_upkeep upkeep_{storage_, replica_, view_, loop_, restore_advice(configured_)};
    disk_stopper disk_stopper_;        ///< later members use the threads, and end before them
    std::optional<scrubber> scrubber_; ///< from the end of the recovery on
    declared_check declared_check_;
    word_queue listed_words_{words_, view_, loop_, declared_check_};
    std::unique_ptr<ensemble_services> ensemble_; ///< null for a standalone server
    std::optional<sasl::login_service> logins_;
    new_member_mark new_mark_{configured_.data_directory};
    boost::asio::signal_set signals_;
    boost::asio::steady_timer storage_timer_;
    boost::asio::steady_timer observer_timer_{loop_.context()};
    boost::asio::steady_timer accept_timer_{loop_.context()};
    bool has_started_ = false;
    bool is_stopping_ = false;
    bool has_new_founders_ = false;
    bool has_etcd_clients_ = false; ///< during a stop: not all of their connections are closed
    std::unique_ptr<audit_log> audit_;
    etcd_snapshots etcd_snapshots_{storage_, replica_, last_backup_, loop_.context(), [this] {
                                       return loop_.begin_input();
                                   }};
    etcd_calls etcd_calls_{
        replica_,
        view_.calls(),
        etcd_snapshots_,
        [this] { return loop_.begin_input(); },
        [this] {
            return make_etcd_metrics();
        }};
    console_calls console_calls_{etcd_calls_};
    std::optional<etcd::password_workers> passwords_;
    std::unique_ptr<etcd::endpoint> etcd_;      ///< null without a port for etcd clients
    std::unique_ptr<admin::endpoint> endpoint_; ///< first to go, but after the loop has ended
};

daemon::daemon(configuration::loaded read)
    : read_(std::move(read))
    , configured_(read_.values)
    , has_other_voters_(names_other_voters(configured_)) {
    raise_descriptor_limit(configured_);
    open();
}

daemon::~daemon() = default;

/// What is damaged is set aside, so the next attempt begins with nothing. The number of attempts is
/// bounded by what may be set aside.
void daemon::open() {
    while (parts_ == nullptr) {
        try {
            const bool is_first_start = std::exchange(is_first_start_, false);
            parts_ =
                std::make_unique<parts>(read_, configured_, is_first_start, damage_, findings_);
        } catch (const damaged_state& problem) {
            set_aside(problem.what());
        } catch (const rows::corrupt_state& problem) {
            on_damaged_checkpoint(problem.what());
        }
    }
}

void daemon::close() {
    findings_ = parts_->findings();
    server_list listed = parts_->listed();
    parts_.reset();
    read_.values.members = std::move(listed);
}

/// The next start is that of a witness, unless that one has just failed too.
void daemon::on_damaged_checkpoint(const std::string& problem) {
    damage_mark{configured_.data_directory}.set();
    if (!has_other_voters_) {
        throw std::runtime_error{problem + ". " + restore_advice(configured_)};
    }
    if (damage_.empty()) {
        damage_ = problem;
        findings_.note(problem);
    } else {
        set_aside(problem);
    }
}

void daemon::set_aside(const std::string& last_reason) {
    const std::string reason = damage_.empty() ? last_reason : std::exchange(damage_, {});
    if (!has_other_voters_) {
        throw std::runtime_error{reason};
    }
    log(log_level::error,
        "quarantine: {}. This server sets its data aside and gets a new copy from the other "
        "servers",
        reason);
    findings_.note(reason);
    set_state_aside(configured_, reason);
}

void daemon::run(const member_observer& observer) {
    while (true) {
        std::string reason;
        bool is_log_intact = false;
        try {
            parts_->run(observer);
            if (!parts_->needs_restart()) {
                if (!parts_->has_new_founders()) {
                    return;
                }
                close();
                open();
                continue;
            }
            parts_->keep_proved_copy();
            reason = parts_->quarantine();
            damage_.clear(); // a snapshot has replaced the checkpoint, or a quarantine follows
        } catch (const damaged_state& problem) {
            reason = problem.what();
        } catch (const rows::corrupt_state& problem) {
            reason = problem.what();
            is_log_intact = true;
        }
        has_other_voters_ = configuration::is_ensemble(configured_) && parts_->has_other_voters();
        const bool is_stopping = parts_->is_stopping();
        close(); // first of all: the parts own the data directory and the ports
        if (is_log_intact) {
            on_damaged_checkpoint(reason);
        } else if (!reason.empty()) {
            set_aside(reason);
        }
        if (is_stopping) {
            if (!damage_.empty()) {
                log(log_level::error, "{}. The next start will find it again", damage_);
            }
            return;
        }
        if (std::error_code ignored; damage_.empty()) {
            // The data of the others replace the copy that the file is about.
            const fence::takeover_folder takeover{configured_.data_directory};
            std::filesystem::remove(takeover.minority_file(), ignored);
        }
        open();
    }
}

} // namespace conclave
