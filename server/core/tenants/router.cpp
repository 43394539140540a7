#include "server/core/tenants/router.hpp"

#include <conclave/text.hpp>

#include <algorithm>

namespace conclave::tenants {

using replica::new_contact;

/// A restored checkpoint has forgotten which versions its history needs.
router::router(settings of_server, rows::write_buffer& rows, replica::host& host)
    : settings_(std::move(of_server)), rows_(rows), host_(host) {
    for (const auto& [name, each] : directory_.all()) {
        add_tenant(each);
    }
    if (directory_.newest() != tenant_id{}) {
        host_.require_version(replica::peer_version_of_tenants);
    }
}

const tenant* router::find(bytes_view name) const {
    const record* const listed = directory_.find(name);
    return listed == nullptr ? nullptr : roster_.find(listed->id);
}

tenant* router::wake(bytes_view name) {
    const record* const listed = directory_.find(name);
    return listed == nullptr ? nullptr : roster_.wake(listed->id);
}

/// A visit may submit a write, but it neither applies an entry nor wakes another tenant.
void router::for_each_awake(function_ref<void(replica::service&)> visit) const {
    for (tenant* awake : roster_.awake()) {
        for (replica::service* each : awake->services()) {
            visit(*each);
        }
    }
}

// ---- clients ----

tenant* router::admit(bytes_view name, bytes_view peer) {
    tenant* const found = wake(name);
    if (found != nullptr && found->try_add_connection()) {
        return found;
    }
    refusals_.line(
        rate_limited_log::time_point{host_.time_of_input().monotonic},
        log_level::warning,
        "connection refused peer={} tenant={} reason=\"{}\"",
        peer,
        text::printable(name),
        found == nullptr ? "there is no such tenant; see conclave tenant list"
                         : "its limit of connections is reached; see conclave tenant set"
    );
    return nullptr;
}

void router::take_outputs(const outputs& into) {
    for (tenant* each : roster_.awake()) {
        each->zookeeper().take_outputs(into.clients, into.logins);
        std::vector<kv::call_output> own; // the service looks through all of them
        each->etcd().take_outputs(own);
        std::ranges::move(own, std::back_inserter(into.calls));
        for (kv::password_task& task : each->etcd().take_password_tasks()) {
            task.tenant = each->id();
            into.for_etcd_port.passwords.push_back(std::move(task));
        }
        into.for_etcd_port.snapshots.append_range(each->etcd().take_snapshot_calls());
    }
    into.clients.append_range(std::exchange(closings_, {}));
    into.for_etcd_port.closings.append_range(std::exchange(etcd_closings_, {}));
    roster_.put_idle_to_sleep();
}

void router::begin_stop() {
    roster_.wake_all();
    for (tenant* each : roster_.awake()) {
        each->zookeeper().begin_stop();
    }
}

// ---- barriers and messages ----

void router::on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) {
    if (tenant* const of = roster_.wake(tenant_id{static_cast<std::uint32_t>(subject)})) {
        const replica::barrier_request asked = of->host().take_barrier(token);
        asked.owner->on_barrier(token, asked.subject, is_confirmed);
    }
}

void router::on_barrier_confirmed(std::uint64_t token, std::uint64_t subject) {
    if (tenant* const of = roster_.wake(tenant_id{static_cast<std::uint32_t>(subject)})) {
        const replica::barrier_request asked = of->host().barrier(token);
        asked.owner->on_barrier_confirmed(token, asked.subject);
    }
}

bool router::on_message(server_id from, bytes_view frame) {
    const auto message = replica::decode_message<std::variant<tenant_message>>(frame);
    return message && deliver(from, std::get<tenant_message>(*message));
}

bool router::deliver(server_id from, const tenant_message& what) {
    constexpr std::size_t early_count_max = 1024;
    if (tenant* const to = roster_.wake(what.of)) {
        return std::ranges::any_of(to->services(), [&](replica::service* each) {
            return each->on_message(from, what.frame);
        });
    }
    if (directory_.is_to_come(what.of) && early_messages_.size() < early_count_max) {
        early_messages_.emplace_back(from, what);
    }
    return true;
}

// ---- the ensemble ----

void router::on_start() {
    roster_.wake_all();
    for_each_awake([](replica::service& each) { each.on_start(); });
}

void router::on_leadership_ended() {
    roster_.wake_all();
    for_each_awake([](replica::service& each) { each.on_leadership_ended(); });
}

new_contact router::contact_of(const tenant& which, new_contact why) const {
    return newcomers_.contains(which.id()) ? new_contact::epoch : why;
}

void router::before_resending(new_contact why) {
    if (why == new_contact::epoch) {
        contact_epoch_ = host_.place().current;
        changes_.on_new_epoch();
        loads_.on_new_epoch();
    }
    roster_.wake_all();
    for (tenant* each : roster_.awake()) {
        for (replica::service* own : each->services()) {
            own->before_resending(contact_of(*each, why));
        }
    }
}

void router::after_resending(new_contact why) {
    for (tenant* each : roster_.awake()) {
        for (replica::service* own : each->services()) {
            own->after_resending(contact_of(*each, why));
        }
    }
    newcomers_.clear();
}

// ---- batches ----

void router::on_applied() {
    if (!std::exchange(has_applied_, false) && !roster_.empty()) {
        roster_.note_use(tenant_id{});
    }
    for_each_awake([](replica::service& each) { each.on_applied(); });
}

void router::before_sending() {
    for_each_awake([](replica::service& each) { each.before_sending(); });
}

void router::after_sending() {
    for_each_awake([](replica::service& each) { each.after_sending(); });
}

bool router::submit_gathered() {
    bool has_any = false;
    for_each_awake([&](replica::service& each) { has_any |= each.submit_gathered(); });
    return has_any;
}

void router::end_batch() {
    for_each_awake([](replica::service& each) { each.end_batch(); });
    roster_.end_batch();
}

// ---- long work ----

/// The queue of one tenant stalls only that tenant, so it says nothing about the server's health.
replica::unfinished_entries router::unfinished() const {
    replica::unfinished_entries all;
    for_each_awake([&](const replica::service& each) {
        const replica::unfinished_entries own = each.unfinished();
        all.size += own.size;
        all.can_be_saved &= own.can_be_saved;
    });
    return all;
}

bool router::has_work() const {
    return sweeper_.has_work() || std::ranges::any_of(roster_.awake(), &tenant::has_work);
}

void router::work() {
    for (tenant* each : roster_.awake()) {
        each->host().turns().give_turns();
        for (replica::service* own : each->services()) {
            if (own->has_work()) {
                unsaved_.insert(each->id());
                own->work();
            }
        }
    }
    if (sweeper_.has_work()) {
        sweeper_.work();
    }
}

void router::on_rows_fetched() {
    for (tenant* each : roster_.awake()) {
        each->host().turns().on_rows_fetched([this](rows::fetch_ticket request) {
            return rows_.has_fetched(request);
        });
    }
}

// ---- time ----

void router::on_tick() {
    refusals_.summarize(rate_limited_log::time_point{host_.time_of_input().monotonic});
    ticked_ = roster_.wake_due();
    for (const tenant_id id : ticked_) {
        std::ranges::for_each(roster_.find(id)->services(), &replica::service::on_tick);
    }
}

void router::propose_due() {
    loads_.propose_due();
    for (const tenant_id id : ticked_) {
        if (tenant* const due = roster_.find(id)) {
            std::ranges::for_each(due->services(), &replica::service::propose_due);
        }
    }
}

} // namespace conclave::tenants
