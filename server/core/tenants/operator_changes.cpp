#include "server/core/tenants/operator_changes.hpp"

#include "server/core/entries/transaction.hpp"

namespace conclave::tenants {

std::optional<outcome> operator_changes::objection_to(bytes_view entry) const {
    if (!host_.place().is_serving()) {
        return outcome::no_leader;
    }
    if (host_.find_member_before(replica::peer_version_of_tenants)) {
        return outcome::old_member;
    }
    using replica::work;
    const entries::tenant_action what = entries::decode_tenant_action(entry).value();
    const auto* const of_limits = std::get_if<entries::tenant_change>(&what);
    const auto* const load = std::get_if<entries::tenant_load>(&what);
    const bool has_rows = load != nullptr && !load->rows.empty();
    const bool adds_data = has_rows || (of_limits != nullptr &&
                                        of_limits->what == entries::tenant_change::verb::create);
    const replica::admission& room = host_.room();
    const replica::verdict found =
        room.admit(adds_data ? work::growth : work::cleanup, entry.size());
    if (found != replica::verdict::accept) {
        return outcome::no_space;
    }
    // A load waits before the writes of any client do.
    if (has_rows && !(room.accepts(work::long_work) && room.accepts(work::bulk_write))) {
        return outcome::busy;
    }
    return std::nullopt;
}

operator_changes::ticket operator_changes::submit(bytes_view entry, replica::instant now) {
    host_.begin_input(now);
    const ticket drawn = host_.draw_sequence();
    change& added = awaited_[drawn] = {0, objection_to(entry)};
    if (!added.result) {
        replica::own_write write;
        write.owner = &router_;
        write.client = drawn;
        write.request.type = entries::tenant_change_type;
        added.sequence = host_.submit(std::move(write), entry);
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
void operator_changes::prepare(const replica::write_request& asked, bytes entry) {
    if (host_.find_member_before(replica::peer_version_of_tenants)) {
        const entries::failure refusal{errc::unimplemented, {}};
        host_.propose(asked, encode(entries::transaction{session_id{-1}, refusal}));
        return;
    }
    host_.require_version(replica::peer_version_of_tenants);
    host_.propose(asked, std::move(entry));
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
