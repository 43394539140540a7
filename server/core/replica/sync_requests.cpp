#include "server/core/replica/sync_requests.hpp"

#include <algorithm>

namespace conclave::replica {

std::optional<std::uint64_t> sync_requests::take_applied(zxid applied) {
    const auto oldest = confirmed_.begin();
    if (oldest == confirmed_.end() || oldest->second > applied) {
        return std::nullopt;
    }
    const std::uint64_t token = oldest->first;
    confirmed_.erase(oldest);
    return token;
}

std::optional<barrier_request> sync_requests::take(std::uint64_t token) {
    const auto found = requests_.extract(token);
    return found.empty() ? std::nullopt : std::optional{found.mapped()};
}

std::vector<std::uint64_t> sync_requests::unconfirmed() const {
    std::vector<std::uint64_t> tokens;
    for (const auto& [token, from] : requests_) {
        if (!confirmed_.contains(token)) {
            tokens.push_back(token);
        }
    }
    std::sort(tokens.begin(), tokens.end());
    return tokens;
}

} // namespace conclave::replica
