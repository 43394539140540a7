/// From the writes of tenants to their entries, and from those to their state.
#include "server/core/tenants/router.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

namespace conclave::tenants {

using entries::tenant_change;
using entries::tenant_write;

// ---- the leader ----

bool router::takes(const replica::forwarded_request& request) const {
    return request.tenant != tenant_id{} || request.type == entries::tenant_change_type;
}

/// The origin of a write has applied the creation of its tenant, so that entry is on its way here.
bool router::can_decide(const replica::forwarded_request& request) const {
    tenant* const of = roster_.find(request.tenant);
    return of != nullptr ? of->service_for(request).can_decide(request)
                         : !directory_.is_to_come(request.tenant);
}

bool router::prepare(const replica::write_request& asked) {
    if (tenant* const of = roster_.wake(asked.request.tenant)) {
        return of->service_for(asked.request).prepare(asked);
    }
    if (asked.request.tenant == tenant_id{}) {
        const auto action = entries::decode_tenant_action(asked.body);
        const auto* const step = action ? std::get_if<entries::tenant_load>(&*action) : nullptr;
        changes_.prepare(asked, step != nullptr ? loads_.decide(*step) : bytes{asked.body});
    } else {
        host_.propose(asked, encode(tenant_write{asked.request.tenant, {}}));
    }
    return true;
}

// ---- committed entries ----

bool router::takes(const zab::entry& committed) const {
    return entries::is_of_tenants(committed.body);
}

bool router::advance(const zab::entry& committed, replica::own_write* own) {
    if (!applying_) {
        applying_ = unwrapped_entry{};
        const auto action = entries::decode_tenant_action(committed.body);
        const auto* const write = action ? std::get_if<tenant_write>(&*action) : nullptr;
        applying_->of = write != nullptr ? roster_.find(write->of) : nullptr;
        if (applying_->of != nullptr) {
            const zab::entry& of = committed;
            applying_->entry = {
                of.at, of.previous, of.chain, of.kind, of.from, of.time_ms, bytes{write->body}};
            applying_->taker = &applying_->of->service_for(applying_->entry);
        }
    }
    if (applying_->of == nullptr) {
        return true;
    }
    note_change(*applying_->of);
    return applying_->taker->advance(applying_->entry, own);
}

void router::apply(const zab::entry& committed, replica::own_write* own) {
    const unwrapped_entry applied = std::exchange(applying_, std::nullopt).value();
    has_applied_ = true;
    if (applied.of != nullptr) {
        roster_.note_use(applied.of->id());
        applied.of->count_write(committed, own != nullptr);
        return applied.taker->apply(applied.entry, own);
    }
    const outcome result = apply_change(committed);
    if (own != nullptr && own->request.tenant == tenant_id{}) {
        changes_.complete(*own, result);
    }
}

outcome router::apply_change(const zab::entry& committed) {
    if (!takes(committed)) {
        return outcome::old_member; // see `operator_changes::prepare`
    }
    const auto action = entries::decode_tenant_action(committed.body);
    if (!action) {
        replica::diverged(committed.at, "it cannot be decoded");
    }
    if (const auto* const step = std::get_if<entries::tenant_load>(&*action)) {
        return apply_load(committed.at, *step);
    }
    const auto* const change = std::get_if<tenant_change>(&*action);
    if (change == nullptr) {
        return outcome::not_found; // the write of a deleted tenant
    }
    host_.require_version(replica::peer_version_of_tenants);
    const directory::effect made = directory_.apply(committed.at, *change);
    if (made.is != outcome::done) {
        return made.is;
    }
    const record* const listed = directory_.find(change->name);
    const bool is_new = change->what == tenant_change::verb::create;
    if (listed == nullptr) {
        remove_tenant(made.on);
    } else if (is_new) {
        start_new_tenant(add_tenant(*listed));
    } else {
        roster_.wake(made.on)->set_limits(*listed);
    }
    if (host_.place().has_started) {
        const bytes_view event = listed == nullptr ? "deleted"
                                 : is_new          ? "created"
                                                   : "limits changed";
        log(log_level::info, "tenant {} tenant={}", event, change->name);
    }
    return made.is;
}

outcome router::apply_load(zxid at, const entries::tenant_load& step) {
    host_.require_version(replica::peer_version_of_tenants);
    const directory::effect made = directory_.apply(at, step);
    if (made.replaced != tenant_id{}) {
        remove_tenant(made.replaced);
        start_new_tenant(add_tenant(*directory_.find(step.name)));
        host_.place().has_started ? log(log_level::info, "tenant loaded tenant={}", step.name)
                                  : void();
    }
    return made.is;
}

void router::on_restored(epoch first) {
    roster_.wake_all();
    for (tenant* each : roster_.awake()) {
        note_change(*each);
    }
    for_each_awake([first](replica::service& each) { each.on_restored(first); });
}

// ---- tenants come and go ----

tenant& router::add_tenant(const record& listed) {
    unhashed_.insert(listed.id);
    newcomers_.insert(listed.id);
    return roster_.add(std::make_unique<tenant>(listed, settings_, rows_, host_, *this));
}

/// Its services get the calls that those of the other tenants have had.
void router::start_new_tenant(tenant& added) {
    note_change(added);
    const replica::ensemble_place place = host_.place();
    if (!place.has_started) {
        return;
    }
    std::ranges::for_each(added.services(), &replica::service::on_start);
    if (place.is_serving() && place.current == contact_epoch_) {
        newcomers_.erase(added.id());
        for (replica::service* each : added.services()) {
            each->before_resending(replica::new_contact::epoch);
            each->after_resending(replica::new_contact::epoch);
        }
    }
    for (const auto& [from, message] : std::exchange(early_messages_, {})) {
        static_cast<void>(deliver(from, message)); // its link is not known any more
    }
}

void router::remove_tenant(tenant_id which) {
    for (const zookeeper::connection_id each : zookeeper_connections_.of(which)) {
        closings_.push_back({each, {}, true});
    }
    etcd_closings_.append_range(etcd_connections_.of(which));
    for (const replica::service* each : roster_.find(which)->services()) {
        host_.on_entries_dropped(*each);
    }
    if (const auto hashed = digests_.extract(which)) {
        digest_sum_ -= hashed.mapped();
    }
    unsaved_.erase(which);
    unhashed_.erase(which);
    newcomers_.erase(which);
    roster_.remove(which);
}

// ---- the state ----

void router::note_change(const tenant& of) {
    roster_.wake(of.id());
    unsaved_.insert(of.id());
    if (unhashed_.insert(of.id()).second) {
        digest_sum_ -= digests_.extract(of.id()).mapped();
    }
}

rows::digest router::digest() const {
    rows::digest sum = digest_sum_;
    for (const tenant_id id : unhashed_) {
        for (const replica::service* each : roster_.find(id)->services()) {
            sum += each->digest();
        }
    }
    return sum;
}

/// Takes time only for the tenants that have changed.
void router::add_digest(replica::partial_digest& to) {
    to.sum += digest_sum_;
    std::erase_if(unhashed_, [&](tenant_id id) {
        replica::partial_digest own;
        for (replica::service* each : roster_.find(id)->services()) {
            each->add_digest(own);
        }
        to.sum += own.sum;
        to.missing.append_range(own.missing);
        if (own.missing.empty()) {
            digest_sum_ += digests_[id] = own.sum;
        }
        return own.missing.empty();
    });
}

void router::save() {
    for (const tenant_id id : std::exchange(unsaved_, {})) {
        std::ranges::for_each(roster_.find(id)->services(), &replica::service::save);
    }
    sweeper_.on_save();
}

bytes router::describe() const {
    return roster_.empty() ? bytes{} : fmt::format(" tenants={}", directory_.all().size());
}

} // namespace conclave::tenants
