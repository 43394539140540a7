#include "server/core/zookeeper/service/tenant_zxids.hpp"

#include "server/core/rows/checked_row.hpp"

namespace conclave::zookeeper {

namespace {

constexpr bytes_view zxids_row = "zxids";

} // namespace

tenant_zxids tenant_zxids::read(const rows::write_buffer& of_tenant) {
    const bytes_view row = of_tenant.get(rows::table::meta, zxids_row).value_or(bytes_view{});
    return rows::decode_checked<tenant_zxids>(rows::table::meta, zxids_row, row);
}

void tenant_zxids::write(rows::write_buffer& of_tenant) const {
    of_tenant.put(rows::table::meta, zxids_row, rows::encode_checked(*this));
}

void tenant_zxids::advance(zxid at, zxid seen) {
    lead = shown(at) > seen ? lead : seen.in_epoch().value - at.in_epoch().value + 1;
    newest = shown(at);
}

void tenant_zxids::jump_after_restore(epoch first) {
    newest = resumable_from = shown({first, 0});
}

} // namespace conclave::zookeeper
