#include "server/ports/net/peers/provisional_cluster.hpp"

#include <boost/endian/conversion.hpp>

#include <algorithm>

namespace conclave::net {

namespace {

constexpr std::string_view provisional_mark = "takeover of ";

} // namespace

unique_id provisional_cluster(epoch end_of_copy) {
    unique_id made{};
    std::ranges::copy(provisional_mark, made.begin());
    boost::endian::store_big_u32(&made[provisional_mark.size()], end_of_copy.value);
    return made;
}

std::optional<epoch> epoch_of_copy(const std::optional<unique_id>& cluster) {
    if (!cluster ||
        !std::equal(provisional_mark.begin(), provisional_mark.end(), cluster->begin())) {
        return std::nullopt;
    }
    return epoch{boost::endian::load_big_u32(&(*cluster)[provisional_mark.size()])};
}

} // namespace conclave::net
