#include "server/core/tenants/operator_changes.hpp"

#include "server/core/entries/transaction.hpp"

namespace conclave::tenants {

std::optional<outcome> operator_changes::objection_to(const entries::tenant_change& what) const {
    if (!host_.place().is_serving()) {
        return outcome::no_leader;
    }
    if (host_.find_member_before(replica::peer_version_of_tenants)) {
        return outcome::old_member;
    }
    const bool adds_data = what.what == entries::tenant_change::verb::create;
    if (!host_.room().accepts(adds_data ? replica::work::growth : replica::work::cleanup)) {
        return outcome::no_space;
    }
    return std::nullopt;
}

operator_changes::ticket
operator_changes::submit(const entries::tenant_change& what, replica::instant now) {
    host_.begin_input(now);
    const ticket drawn = host_.draw_sequence();
    change& added = awaited_[drawn] = {0, objection_to(what)};
    if (!added.result) {
        replica::own_write write;
        write.owner = &router_;
        write.client = drawn;
        write.request.type = entries::tenant_change_type;
        added.sequence = host_.submit(std::move(write), encode(what));
    }
    return drawn;
}

void operator_changes::forget(ticket which) {
    if (const auto gone = awaited_.extract(which); gone && !gone.mapped().result) {
        host_.abandon(gone.mapped().sequence);
    }
}

/// Each forwarded write needs an entry. The refusal is one that every release can apply: the
/// failed write of a session that does not exist.
void operator_changes::prepare(const replica::write_request& asked) {
    if (host_.find_member_before(replica::peer_version_of_tenants)) {
        const entries::failure refusal{errc::unimplemented, {}};
        host_.propose(asked, encode(entries::transaction{session_id{-1}, refusal}));
        return;
    }
    host_.require_version(replica::peer_version_of_tenants);
    host_.propose(asked, bytes{asked.body});
}

void operator_changes::complete(const replica::own_write& own, outcome result) {
    if (const auto found = awaited_.find(own.client); found != awaited_.end()) {
        found->second.result = result;
    }
}

void operator_changes::on_new_epoch() {
    host_.forget_writes(router_, [this](const replica::own_write& each) {
        const bool is_change = each.request.tenant == tenant_id{};
        is_change ? complete(each, outcome::no_leader) : void();
        return is_change;
    });
}

} // namespace conclave::tenants
