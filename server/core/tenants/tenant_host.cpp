#include "server/core/tenants/tenant_host.hpp"

#include "server/core/tenants/directory.hpp"

#include <conclave/assert.hpp>

namespace conclave::tenants {

tenant_host::tenant_host(
    replica::host& whole, replica::service& router, tenant_id id, const bytes& name
)
    : whole_(whole)
    , router_(router)
    , tenancy_{id, name, " tenant=" + name}
    , settings_(whole.configured())
    , turns_(settings_.turns, whole.turns()) {
    settings_.reconfig_enabled = false;
    settings_.fresh_hash_seed = hash_seed_of(id, whole.password_key().value_or(secret{}));
}

std::optional<secret> tenant_host::password_key() const {
    if (!password_key_) {
        password_key_ = whole_.password_key().transform([this](const secret& of_ensemble) {
            return secret_of(tenancy_.id, of_ensemble);
        });
    }
    return password_key_;
}

std::uint64_t tenant_host::submit(replica::own_write&& write, bytes_view body) {
    write.owner = &router_;
    write.request.tenant = tenancy_.id;
    return whole_.submit(std::move(write), body);
}

/// Each call passes over the writes of all tenants, so idle ones make none.
void tenant_host::forget_writes(
    const replica::service& owner, function_ref<bool(const replica::own_write&)> is_unwanted
) {
    if (room().load_of(tenancy_.id) != 0) {
        whole_.forget_writes(router_, [&](const replica::own_write& each) {
            return each.request.tenant == tenancy_.id && owner.takes(each.request) &&
                   is_unwanted(each);
        });
    }
}

zxid tenant_host::propose(const replica::write_request& asked, bytes entry) {
    return newest_proposal_ =
               whole_.propose(asked, encode(entries::tenant_write{tenancy_.id, entry}));
}

zxid tenant_host::propose_own(bytes entry) {
    return newest_proposal_ = whole_.propose_own(encode(entries::tenant_write{tenancy_.id, entry}));
}

void tenant_host::
    propose_members(const replica::write_request& /*asked*/, zab::membership /*next*/) {
    CONCLAVE_ASSERT(can_change_members());
}

std::uint64_t tenant_host::request_barrier(replica::barrier_request what) {
    const std::uint64_t token =
        whole_.request_barrier({&router_, tenancy_.id.value, what.wants_first_result});
    barriers_.emplace(token, what);
    return token;
}

void tenant_host::send(server_id to, bytes frame) {
    whole_.send(to, replica::encode_message(tenant_message{tenancy_.id, std::move(frame)}));
}

void tenant_host::audit(replica::audit_event what) {
    what.tenant = tenancy_.name;
    whole_.audit(std::move(what));
}

} // namespace conclave::tenants
