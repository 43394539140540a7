/// Backups: the routes of /v1/backup, and ZooKeeper's /commands/snapshot and /commands/restore.
#include "server/ports/admin/api/backup_coverage.hpp"
#include "server/ports/admin/api/backup_port.hpp"
#include "server/ports/admin/commands/command_json.hpp"
#include "server/ports/admin/commands/commands.hpp"
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/routing/background_worker.hpp"
#include "server/ports/admin/routing/pretty_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>

namespace conclave::admin {

namespace {

/// Each holds pages of the checkpoint while it lasts, and the disk serves clients besides.
constexpr int transfer_count_max = 2;

/// For a checkpoint to be written that a backup can be made of.
constexpr std::chrono::milliseconds checkpoint_time_max{120'000};
constexpr std::chrono::milliseconds poll_interval{20};

/// What is handed to the connection at once.
constexpr std::size_t piece_size = std::size_t{256} << 10U;

/// What transfers share; outlives them.
struct backup_desk {
    const route_context& context;
    const backup_port& port;
    background_worker& worker;
    snapshot_command_policy policy;
    int transfer_count = 0;
    std::optional<replica::time_point> snapshot_taken{}; ///< by the command; when the last one was
};

/// What the core says first of all.
struct permission_facts {
    bool is_allowed = false;
    bool may_have_keys = false;
    bool is_new = false; ///< the server waits for its first data
    bool is_witness = false;
    zxid applied;
    bool has_keys = false; ///< an etcd client has written
    bytes cluster;         ///< the id of the ensemble, hexadecimal
    replica::time_point now{};
    bool counts = false;      ///< see `counts_as_backup`
    bool has_tenants = false; ///< or has had
};

bytes text_of(const std::optional<cluster_id>& of) {
    return of ? fmt::format("{:02x}", fmt::join(*of, "")) : bytes{};
}

/// One backup on its way to one reader. Kept by the functions that wait for something of it.
class backup_transfer : public std::enable_shared_from_this<backup_transfer> {
public:
    backup_transfer(backup_desk& desk, routed_request asked, backup_content content)
        : desk_(desk), asked_(std::move(asked)), content_(content) {
        ++desk_.transfer_count;
    }

    backup_transfer(const backup_transfer&) = delete;
    backup_transfer& operator=(const backup_transfer&) = delete;

    ~backup_transfer() { --desk_.transfer_count; }

    /// Calls `then` with what is applied by now, if the caller may have everything.
    template <class Then>
    void when_permitted(backup_format format, const Then& then) {
        desk_.context.core.ask(
            [by = asked_.by,
             access = desk_.context.access,
             // A client that confirms an increment has checked that it continues a full backup.
             content = content_ == backup_content::transactions && will_confirm()
                           ? backup_content::everything
                           : content_,
             has_leader = has_leader_](server_view& view, replica::instant now) {
                const auto root = view.server().zookeeper().nodes().find("/");
                return permission_facts{
                    root && may_back_up(by, root->acl, access),
                    may_see_keys(view.server().protections(), by),
                    view.server().is_new(),
                    view.server().is_witness(),
                    view.server().last_applied(),
                    view.server().etcd().keys().is_active(),
                    text_of(view.server().cluster()),
                    now.monotonic,
                    counts_as_backup(view.server(), content, has_leader),
                    view.server().tenants().listed().newest() != tenant_id{}};
            },
            [self = shared_from_this(), format, then](const permission_facts& facts) {
                if (format == backup_format::conclave && !facts.may_have_keys) {
                    return self->asked_.exchange->respond(refusal_of_keys());
                }
                if (format == backup_format::conclave && facts.has_tenants &&
                    self->asked_.by.is != role::operator_) {
                    return self->asked_.exchange->respond(problem(
                        403,
                        "permission denied: a backup contains all tenants, so it requires the "
                        "token from admin.tokenFile"
                    ));
                }
                if (facts.is_allowed && facts.is_new) {
                    return self->asked_.exchange->respond(refusal_without_data(facts.is_witness));
                }
                self->cluster_ = facts.cluster;
                self->has_keys_ = facts.has_keys;
                self->has_tenants_ = facts.has_tenants;
                self->permitted_at_ = facts.now;
                self->counts_ = facts.counts;
                facts.is_allowed ? then(facts.applied)
                                 : self->asked_.exchange->respond(refusal_of_backup());
            }
        );
    }

    /// As `when_permitted`, but after a barrier, so that a follower leaves out no acknowledged
    /// write. The facts are read again afterwards, because those writes may change them.
    void when_current(backup_format format, const std::function<void(zxid)>& then) {
        when_permitted(format, [self = shared_from_this(), format, then](zxid) {
            self->await_barrier(self->desk_.port.make_barrier(), [=] {
                self->when_permitted(format, then);
            });
        });
    }

    /// Waits for a state that holds everything up to `at_least`, then calls `then` with it.
    template <class Then>
    void open(backup_format format, zxid at_least, Then then) {
        await_opened(desk_.port.open(format, at_least, asked_.by.tenant), std::move(then));
    }

    template <class Then>
    void await_opened(const backup_poll& poll, const Then& then) {
        desk_.context.core.command(
            [poll](server_view&, replica::instant now) { return poll(now); },
            [self = shared_from_this(), poll, then](auto opened) {
                if (!opened && self->waited_ < checkpoint_time_max) {
                    self->waited_ += poll_interval;
                    return self->desk_.context.call_after(poll_interval, [=] {
                        self->await_opened(poll, then);
                    });
                }
                if (!opened || !*opened) {
                    return self->asked_.exchange->respond(problem(
                        503,
                        opened ? bytes_view{opened->error()}
                               : bytes_view{"no checkpoint was written within 2 minutes; see the "
                                            "log of the server"}
                    ));
                }
                then(std::move(**opened));
            }
        );
    }

    /// Precondition: it was permitted.
    void open_log(zxid behind, zxid last) {
        desk_.worker.run(
            [open = desk_.port.open_log, which = log_range{behind, last, has_keys_, has_tenants_}] {
                return contained_result([&] { return open(which); });
            },
            [self = shared_from_this(), last](auto opened) {
                if (!opened) {
                    return self->asked_.exchange->respond(problem(410, opened.error()));
                }
                self->send(*std::move(opened), self->head_of_backup(last));
            }
        );
    }

    /// By the clock of the core. Precondition: it was permitted.
    [[nodiscard]] replica::time_point permitted_at() const { return permitted_at_; }

    [[nodiscard]] http_response head_of_backup(zxid at) const {
        return {
            200,
            "application/octet-stream",
            "",
            {{"Conclave-Zxid", hex(at.value)},
             {"Conclave-Cluster", cluster_},
             {"Conclave-Has-Leader", has_leader_ ? "true" : "false"}}};
    }

    template <class Then>
    void record_completion(const Then& then) {
        desk_.worker.run(
            [record = desk_.port.record_completion] {
                record();
                return true;
            },
            [then](bool) { then(); }
        );
    }

    void send(std::shared_ptr<backup_source> source, http_response head) {
        if (counts_ && will_confirm()) {
            head.fields.emplace_back("Conclave-Confirmation", "expected");
        }
        source_ = std::move(source);
        asked_.exchange->begin_stream(std::move(head), [self = shared_from_this()] {
            self->source_.reset(); // its reader is gone
        });
        send_more();
    }

private:
    /// Only the client knows whether it could store and verify what it has received.
    [[nodiscard]] bool will_confirm() const {
        return asked_.asked().field("conclave-confirmation") == "follows";
    }

    void await_barrier(const barrier_poll& poll, const std::function<void()>& then) {
        // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees it
        desk_.context.core.command(
            [poll](server_view&, replica::instant now) { return poll(now); },
            [self = shared_from_this(), poll, then](barrier_state state) {
                if (state == barrier_state::waiting) {
                    return self->desk_.context.call_after(poll_interval, [=] {
                        self->await_barrier(poll, then);
                    });
                }
                if (state == barrier_state::lagging) {
                    return self->asked_.exchange->respond(problem(
                        503,
                        "this server lags behind the leader, so its backup would lack acknowledged "
                        "writes; back up another server, or retry later"
                    ));
                }
                self->has_leader_ = state == barrier_state::reached;
                then();
            }
        );
    }

    /// Not before the reader has taken what it was given: nothing piles up here.
    void send_more() {
        if (source_ == nullptr) {
            return;
        }
        if (!piece_.empty()) {
            return send_piece();
        }
        desk_.worker.run(
            [source = source_] {
                bytes part;
                result<bool, bytes> more = contained_result([&] { return source->next(part); });
                return std::pair{std::move(more), std::move(part)};
            },
            [self = shared_from_this()](std::pair<result<bool, bytes>, bytes> read) {
                self->take(std::move(read.first), std::move(read.second));
            }
        );
    }

    void take(const result<bool, bytes>& more, bytes part) {
        if (source_ == nullptr) {
            return;
        }
        if (!more) {
            log(log_level::error, "backup aborted: {}", more.error());
            source_.reset();
            return asked_.exchange->abort_stream(); // so that nobody takes it for whole
        }
        piece_ = std::move(part);
        if (!*more) {
            source_.reset();
            const auto end = [exchange = asked_.exchange] {
                exchange->end_stream();
            };
            const bool is_recorded = counts_ && !will_confirm() && asked_.asked().method == "GET";
            return is_recorded ? record_completion(end) : end();
        }
        send_more();
    }

    void send_piece() {
        asked_.exchange->send(make_part(bytes_view{piece_}.substr(0, piece_size)));
        piece_.erase(0, piece_size);
        asked_.exchange->on_drained([self = shared_from_this()] { self->send_more(); });
    }

    backup_desk& desk_;
    routed_request asked_;
    backup_content content_;
    std::shared_ptr<backup_source> source_; ///< none once it is over
    bytes piece_;
    bytes cluster_;
    bool has_leader_ = false;
    bool has_keys_ = false;
    bool has_tenants_ = false;
    bool counts_ = false;
    replica::time_point permitted_at_{};
    std::chrono::milliseconds waited_{};
};

/// A transfer, unless there are too many; then that is the answer.
std::shared_ptr<backup_transfer>
admit(backup_desk& desk, const routed_request& asked, backup_content content) {
    if (!desk.port.open) {
        asked.exchange->respond(problem(503, "this server has no data on disk to back up"));
        return nullptr;
    }
    if (desk.transfer_count >= transfer_count_max) {
        http_response refusal = problem(
            503, fmt::format("{} backups are in progress already, retry later", transfer_count_max)
        );
        refusal.fields.emplace_back("Retry-After", "10");
        asked.exchange->respond(std::move(refusal));
        return nullptr;
    }
    return std::make_shared<backup_transfer>(desk, asked, content);
}

void answer_backup(backup_desk& desk, const routed_request& asked) {
    const auto transfer = admit(desk, asked, backup_content::everything);
    if (transfer == nullptr) {
        return;
    }
    transfer->when_current(backup_format::conclave, [transfer](zxid applied) {
        transfer->open(backup_format::conclave, applied, [transfer](opened_backup opened) {
            transfer->send(std::move(opened.source), transfer->head_of_backup(opened.at));
        });
    });
}

void answer_tenant_backup(backup_desk& desk, const routed_request& asked) {
    if (asked.by.tenant.empty()) {
        return asked.exchange->respond(problem(
            400,
            "the tenant default has no backup of its own: name another one, or back up the cluster"
        ));
    }
    if (const auto transfer = admit(desk, asked, backup_content::tenant)) {
        transfer->when_current(backup_format::tenant, [transfer](zxid applied) {
            transfer->open(backup_format::tenant, applied, [transfer](opened_backup opened) {
                transfer->send(std::move(opened.source), transfer->head_of_backup(opened.at));
            });
        });
    }
}

void answer_log(backup_desk& desk, const routed_request& asked) {
    const auto from = parse_zxid(asked.asked().parameter("from").value_or(bytes_view{}));
    if (!from) {
        return asked.exchange->respond(
            problem(400, "the parameter from must be a zxid, such as 0x100000001")
        );
    }
    const auto transfer = admit(desk, asked, backup_content::transactions);
    if (transfer == nullptr) {
        return;
    }
    transfer->when_current(
        backup_format::conclave,
        [transfer, asked, behind = *from](zxid applied) {
            if (behind > applied) {
                return asked.exchange->respond(problem(
                    409,
                    fmt::format(
                        "this server has not applied {} yet, only up to {}; retry later if it "
                        "lags, or take a full backup (--full) if the later writes are lost",
                        hex(behind.value),
                        hex(applied.value)
                    )
                ));
            }
            transfer->open_log(behind, applied);
        }
    );
}

/// It needs the permissions of a backup, but is not subject to the limit on transfers.
void answer_confirmation(backup_desk& desk, const routed_request& asked) {
    const auto transfer =
        std::make_shared<backup_transfer>(desk, asked, backup_content::everything);
    transfer->when_permitted(backup_format::conclave, [transfer, exchange = asked.exchange](zxid) {
        transfer->record_completion([exchange] { exchange->respond({204, "", "", {}}); });
    });
}

/// In the form of ZooKeeper's commands.
http_response refusal_of_command(unsigned status, bytes_view name, bytes_view why) {
    return {status, "application/json", pretty(command_error(name, why)) + "\n", {}};
}

/// What the operator does not allow, with the statuses of ZooKeeper 3.9. Nothing: the snapshot is
/// taken, and counts for the next one.
std::optional<http_response> refuse_snapshot(backup_desk& desk, replica::time_point now) {
    if (!desk.policy.snapshot_enabled) {
        return refusal_of_command(
            503, "snapshot", "The command is disabled: admin.snapshot.enabled=false"
        );
    }
    const std::chrono::milliseconds interval = desk.policy.interval_min;
    if (desk.snapshot_taken && now < *desk.snapshot_taken + interval) {
        http_response refusal = refusal_of_command(
            429,
            "snapshot",
            fmt::format(
                "The last snapshot was taken less than {} ms ago (admin.rateLimiterIntervalInMS)",
                interval.count()
            )
        );
        const auto wait =
            std::chrono::ceil<std::chrono::seconds>(*desk.snapshot_taken + interval - now);
        refusal.fields.emplace_back("Retry-After", std::to_string(wait.count()));
        return refusal;
    }
    desk.snapshot_taken = now;
    return std::nullopt;
}

/// As ZooKeeper 3.9 has it: what it tells about the snapshot stands in the fields.
void answer_snapshot(backup_desk& desk, const routed_request& asked) {
    const auto transfer = admit(desk, asked, backup_content::znodes);
    if (transfer == nullptr) {
        return;
    }
    const bool is_streaming = asked.asked().has_flag("streaming");
    transfer->when_current(
        backup_format::zookeeper,
        [&desk, transfer, asked, is_streaming](zxid applied) {
            if (auto refusal = refuse_snapshot(desk, transfer->permitted_at())) {
                return asked.exchange->respond(*std::move(refusal));
            }
            transfer->open(
                backup_format::zookeeper,
                applied,
                [transfer, asked, is_streaming](opened_backup opened) {
                    name_values fields{{"last_zxid", hex(opened.at.value)}};
                    if (opened.omitted_key_count != 0) {
                        fields.emplace_back(
                            "omitted_key_count", std::to_string(opened.omitted_key_count)
                        );
                    }
                    if (is_streaming) {
                        return transfer->send(
                            std::move(opened.source), {200, "application/octet-stream", "", fields}
                        );
                    }
                    const nlohmann::ordered_json told{{"command", "snapshot"}, {"error", nullptr}};
                    http_response answer{200, "application/json", pretty(told) + "\n", fields};
                    answer.fields.emplace_back("snapshot_size", std::to_string(opened.size_bytes));
                    asked.exchange->respond(std::move(answer));
                }
            );
        }
    );
}

http_response refusal_of_restore() {
    return problem(
        409,
        "a running server cannot be restored: clients would lose changes that they have already "
        "seen, and the data would contradict the transaction log. To write the nodes of a backup "
        "to running servers, use conclaved restore --subtree and conclave import. To restore the "
        "whole ensemble, stop all servers and create new data directories with conclaved restore, "
        "or with conclaved import from a ZooKeeper snapshot"
    );
}

} // namespace

void add_backup_routes(
    route_table& to,
    const route_context& context,
    const backup_port& port,
    background_worker& worker,
    const bytes& command_url,
    const snapshot_command_policy& policy
) {
    const auto desk = std::make_shared<backup_desk>(backup_desk{context, port, worker, policy});
    const auto with_desk = [desk](void (*answer)(backup_desk&, const routed_request&)) {
        return [desk, answer](const routed_request& asked) {
            answer(*desk, asked);
        };
    };
    to.add({"GET", "/v1/backup", operation::back_up, with_desk(answer_backup)});
    // Each tenant has a desk of its own, so that it cannot keep the backups of others out.
    const auto desks = std::make_shared<std::map<bytes, backup_desk>>();
    const auto serve_tenant = [desks, unused = *desk](const routed_request& asked) {
        answer_tenant_backup(desks->try_emplace(asked.by.tenant, unused).first->second, asked);
    };
    to.add({"GET", "/v1/backup/tenant", operation::operate, serve_tenant});
    to.add({"GET", "/v1/backup/log", operation::back_up, with_desk(answer_log)});
    to.add({"POST", "/v1/backup/confirmation", operation::back_up, with_desk(answer_confirmation)});
    to.add({"POST", "/v1/restore", operation::operate, {}, 0, refusal_of_restore});
    for (const char* const name : {"/snapshot", "/snap"}) {
        to.add({"GET", command_url + name, operation::back_up, with_desk(answer_snapshot)});
    }
    const auto refuse_command = [is_enabled = policy.restore_enabled] {
        return is_enabled
                   ? refusal_of_restore()
                   : refusal_of_command(
                         503, "restore", "The command is disabled: admin.restore.enabled=false"
                     );
    };
    for (const char* const name : {"/restore", "/rest"}) {
        to.add({"POST", command_url + name, operation::operate, {}, 0, refuse_command});
    }
}

} // namespace conclave::admin
