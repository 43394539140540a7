#include "server/core/replica/barrier_table.hpp"

#include <algorithm>

namespace conclave::replica {

std::optional<std::uint64_t> barrier_table::take_applied(zxid applied) {
    const auto oldest = confirmed_.begin();
    if (oldest == confirmed_.end() || oldest->second > applied) {
        return std::nullopt;
    }
    const std::uint64_t token = oldest->first;
    confirmed_.erase(oldest);
    return token;
}

std::optional<barrier_request> barrier_table::take(std::uint64_t token) {
    const auto found = requests_.extract(token);
    return found.empty() ? std::nullopt : std::optional{found.mapped()};
}

std::vector<std::uint64_t> barrier_table::unconfirmed() const {
    std::vector<std::uint64_t> tokens;
    for (const auto& [token, from] : requests_) {
        if (!from.wants_first_result && !confirmed_.contains(token)) {
            tokens.push_back(token);
        }
    }
    std::sort(tokens.begin(), tokens.end());
    return tokens;
}

} // namespace conclave::replica
