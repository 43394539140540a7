#include "server/core/applied_state.hpp"

#include <limits>
#include <utility>

namespace conclave::core {

using zookeeper::misfit;
using zookeeper::write_result;

namespace {

class no_listener final : public tree::change_listener {
    void on_event(event_type /*type*/, bytes_view /*path*/, bytes_view /*acl*/) override {}
};

unexpected<misfit> undecodable() {
    return unexpected{misfit{"the transaction cannot be decoded"}};
}

} // namespace

tenant_state::tenant_state(rows::write_buffer& over, std::uint64_t fresh_hash_seed)
    : rows(over), znodes(over, fresh_hash_seed), keys(over) {
    keys.finish_orders();
}

result<write_result, misfit> tenant_state::apply(
    const zab::entry& next, const entries::transaction& what, tree::change_listener& listener
) {
    if (const auto* order = std::get_if<kv::order>(&what.what)) {
        auto unlimited = std::numeric_limits<std::size_t>::max();
        static_cast<void>(keys.apply(next.at, *order, false, unlimited)); // no client waits
        return write_result{};
    }
    return znodes.apply(next, what, listener);
}

rows::digest tenant_state::digest() const {
    rows::digest sum = znodes.nodes().current_digest();
    sum += keys.digest();
    return sum;
}

applied_state::applied_state(rows::write_buffer& rows, std::uint64_t fresh_hash_seed)
    : rows_(rows), default_(rows, fresh_hash_seed), history_(rows), directory_(rows) {
    for (const auto& [name, each] : directory_.all()) {
        add_tenant(each.id);
    }
}

void applied_state::add_tenant(tenant_id id) {
    others_.try_emplace(
        id, rows_, id, tenants::hash_seed_of(id, password_key().value_or(secret{}))
    );
}

result<write_result, misfit>
applied_state::apply(const zab::entry& next, tree::change_listener& listener) {
    const bool is_application = next.kind == zab::entry_kind::application;
    const bool is_of_tenants = is_application && entries::is_of_tenants(next.body);
    const auto what = is_application ? entries::decode_transaction(next.body) : std::nullopt;
    if (is_application && !is_of_tenants && !what) {
        return undecodable();
    }
    const zxid known = members().stable.configured;
    if (!history_.advance_to(next)) {
        return unexpected{misfit{"its EpochStart cannot be decoded"}};
    }
    if (history_.has_just_jumped()) {
        change_each_tenant([this](tenant_state& each) {
            each.znodes.jump_after_restore(history_.restore_epoch());
            each.keys.jump_after_restore(history_.restore_epoch());
        });
    }
    if (is_application) {
        return is_of_tenants ? apply_of_tenants(next) : default_.apply(next, *what, listener);
    }
    bytes text = history_.text_of_members_since(known);
    return text.empty() ? write_result{}
                        : default_.znodes.show_members(next, std::move(text), listener);
}

result<write_result, misfit> applied_state::apply_of_tenants(const zab::entry& next) {
    const auto action = entries::decode_tenant_action(next.body);
    if (!action) {
        return undecodable();
    }
    if (const auto* const change = std::get_if<entries::tenant_change>(&*action)) {
        if (const auto made = directory_.apply(next.at, *change);
            made.is == tenants::outcome::done) {
            directory_.find(change->name) != nullptr ? add_tenant(made.on)
                                                     : void(others_.erase(made.on));
        }
        return write_result{};
    }
    if (const auto* const step = std::get_if<entries::tenant_load>(&*action)) {
        if (const auto made = directory_.apply(next.at, *step); made.replaced != tenant_id{}) {
            others_.erase(made.replaced);
            add_tenant(made.on);
        }
        return write_result{};
    }
    const auto& write = std::get<entries::tenant_write>(*action);
    const auto found = others_.find(write.of);
    if (found == others_.end()) {
        return write_result{};
    }
    const auto what = entries::decode_transaction(write.body);
    no_listener nobody;
    return what ? found->second.state.apply(next, *what, nobody) : undecodable();
}

std::shared_ptr<const rows::change_set> applied_state::freeze() {
    save(history_.row());
    return rows_.freeze();
}

void applied_state::save(const replica::history_row& row) {
    change_each_tenant([](tenant_state& each) {
        each.znodes.save();
        each.keys.save();
    });
    history_.save(row);
}

tenant_state* applied_state::find_tenant(bytes_view name) {
    const tenants::record* const listed = directory_.find(name);
    return listed != nullptr        ? &others_.at(listed->id).state
           : name == default_tenant ? &default_
                                    : nullptr;
}

void applied_state::change_each_tenant(function_ref<void(tenant_state&)> change) {
    change(default_);
    for (auto& [id, each] : others_) {
        change(each.state);
    }
}

void applied_state::for_each_tenant(function_ref<void(const tenant_state&)> visit) const {
    visit(default_);
    for (const auto& [id, each] : others_) {
        visit(each.state);
    }
}

rows::digest applied_state::digest() const {
    rows::digest sum;
    for_each_tenant([&](const tenant_state& each) { sum += each.digest(); });
    return sum;
}

} // namespace conclave::core
