#include "server/core/etcd/service/member_numbers.hpp"

#include "server/core/etcd/service/member_identity.hpp"

namespace conclave::etcd {

namespace {

/// The finalizer of SplitMix64: each bit of `number` has an influence on all bits.
std::uint64_t mixed(std::uint64_t number) {
    number = (number ^ (number >> 30U)) * 0xbf58476d1ce4e5b9U;
    number = (number ^ (number >> 27U)) * 0x94d049bb133111ebU;
    return number ^ (number >> 31U);
}

std::uint64_t without_zero(std::uint64_t number) {
    return number == 0 ? 1 : number;
}

} // namespace

std::uint64_t cluster_number(const cluster_id& of) {
    std::uint64_t number = 0;
    for (std::size_t index = 0; index < sizeof number; ++index) {
        number = (number << 8U) | of[index];
    }
    return without_zero(number);
}

std::uint64_t member_number(std::uint64_t cluster, server_id of) {
    return without_zero(mixed(cluster + of.encoded()));
}

std::uint64_t member_number(std::uint64_t cluster, const zab::member& of) {
    const std::optional<member_identity> named = identity_in(of.address);
    return named ? named->id : member_number(cluster, of.id);
}

} // namespace conclave::etcd
