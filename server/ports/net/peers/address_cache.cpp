#include "server/ports/net/peers/address_cache.hpp"

#include <boost/asio/error.hpp>

#include <utility>

namespace conclave::net {

void address_cache::on_lookup(
    const error_code& failed, std::vector<tcp::endpoint> found, time_point now
) {
    if (!failed) {
        addresses_ = std::move(found);
    }
    if (failed != asio::error::host_not_found) {
        unknown_since_.reset();
    } else if (!unknown_since_) {
        unknown_since_ = now;
    } else if (now - *unknown_since_ >= grace_period) {
        addresses_.clear();
    }
}

} // namespace conclave::net
