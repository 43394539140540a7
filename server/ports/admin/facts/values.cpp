#include "server/ports/admin/facts/values.hpp"

#include <fmt/chrono.h>

#include <cmath>
#include <ctime>

namespace conclave::admin {

bytes decimal(double number) {
    constexpr double places = 10'000;
    bytes text = fmt::format("{:.4f}", std::round(number * places) / places);
    while (text.back() == '0' && text[text.size() - 2] != '.') {
        text.pop_back();
    }
    return text;
}

bytes date(std::int64_t wall_ms) {
    return fmt::format("{:%a %b %d %T UTC %Y}", fmt::gmtime(std::time_t{wall_ms / 1000}));
}

bytes address(const zookeeper::peer_address& peer) {
    const bool is_v6 = peer.ip.find(':') != bytes::npos;
    return fmt::format("/{}{}{}:{}", is_v6 ? "[" : "", peer.ip, is_v6 ? "]" : "", peer.port);
}

} // namespace conclave::admin
