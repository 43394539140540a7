#include "server/core/zookeeper/sessions/zookeeper_session.hpp"

#include <conclave/protocol.hpp>

namespace conclave::zookeeper {

bytes zookeeper_session_password(std::int64_t session) {
    // The numbers of java.util.Random, a linear congruential generator of 48 bits.
    constexpr std::uint64_t zookeeper_constant = 0xb3415c00;
    constexpr std::uint64_t multiplier = 0x5deece66d;
    constexpr std::uint64_t mask = (std::uint64_t{1} << 48U) - 1;
    std::uint64_t state =
        ((static_cast<std::uint64_t>(session) ^ zookeeper_constant) ^ multiplier) & mask;
    bytes password;
    while (password.size() < session_password_size) {
        state = (state * multiplier + 0xb) & mask;
        for (unsigned shift = 16; shift < 48; shift += 8) {
            password.push_back(static_cast<char>((state >> shift) & 0xffU));
        }
    }
    return password;
}

bytes zookeeper_session_row(std::int64_t session, std::int32_t timeout_ms) {
    bytes row;
    jute::writer{row}(timeout_ms, zookeeper_session_password(session));
    return row;
}

} // namespace conclave::zookeeper
