#include "server/ports/admin/view/visible_names.hpp"

#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/node_reading.hpp"
#include "server/ports/admin/view/server_view.hpp"

namespace conclave::admin {

namespace {

/// The scrape that reports a corrupt checkpoint must not be the read that stops the server.
errc check_listing(const zookeeper::service& of, const access::caller& by, bytes_view parent) {
    try {
        return zookeeper::check_reading(of.nodes(), {by.who, of.acl_settings()}, parent);
    } catch (const rows::corrupt_state&) {
        return errc::no_auth;
    }
}

} // namespace

visible_names::visible_names(const server_view& view, const access::caller& by)
    : service_(view.zookeeper())
    , by_(by)
    , shows_nodes_(access::may_see_nodes(view.protections(), by))
    , shows_keys_(access::may_see_keys(view.protections(), by)) {}

bytes visible_names::part_of(bytes_view path) {
    if (by_.is == access::role::operator_) {
        return bytes{path};
    }
    return bytes{access::visible_part(path, [this](bytes_view parent) {
        const auto known = listings_.find(parent);
        return known != listings_.end() ? known->second
                                        : listings_.emplace(parent, list(parent)).first->second;
    })};
}

access::listing visible_names::list(bytes_view parent) const {
    const errc answer = shows_nodes_ ? check_listing(service_, by_, parent) : errc::no_auth;
    // The ACL of a deleted znode is unknown, but statistics may still hold the names below it.
    if (answer == errc::no_node && !service_.has_deleted_unreadable_node()) {
        return access::listing::no_node;
    }
    return answer == errc::ok ? access::listing::allowed : access::listing::refused;
}

} // namespace conclave::admin
