#include "server/disk/store/system/address_space.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sys/resource.h>
#include <unistd.h>

namespace conclave::store {

namespace {

constexpr std::size_t map_size_unit = std::size_t{1} << 20U;

std::optional<std::size_t> address_space_limit() {
    rlimit found{};
    const bool is_limited = ::getrlimit(RLIMIT_AS, &found) == 0 && found.rlim_cur != RLIM_INFINITY;
    return is_limited ? std::optional<std::size_t>{found.rlim_cur} : std::nullopt;
}

std::size_t used_address_space() {
    std::size_t page_count = 0;
    std::ifstream{"/proc/self/statm"} >> page_count;
    return page_count * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

} // namespace

std::size_t fit_address_space(std::size_t wanted, std::size_t divisor) {
    constexpr std::size_t heap_reserve = std::size_t{256} << 20U;
    const std::optional<std::size_t> limit = address_space_limit();
    if (!limit) {
        return wanted;
    }
    const std::size_t free_size = *limit - std::min(*limit, used_address_space() + heap_reserve);
    return std::min(wanted, free_size / divisor / map_size_unit * map_size_unit);
}

std::string address_space_advice() {
    const std::optional<std::size_t> limit = address_space_limit();
    return limit ? fmt::format(
                       ". The address space of the process is limited to {} MiB. Raise that limit "
                       "(ulimit -v, or LimitAS= in systemd) to 2 GiB plus four times the size of "
                       "the checkpoint",
                       *limit >> 20U
                   )
                 : std::string{};
}

} // namespace conclave::store
