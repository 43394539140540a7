#include "server/disk/store/environment.hpp"
#include "test/unit/store/disk_tap.hpp"
#include "test/unit/store/store_fixture.hpp"

#include <cstring>
#include <sys/mman.h>
#include <vector>

namespace conclave::store::testing {

TEST_CASE("environment: the map is found in a file of a machine with larger pages", "[store]") {
    constexpr std::size_t map_size = std::size_t{16} << 20;
    constexpr long large_page = 32768; // the most that LMDB takes, on machines with 64 KiB
    const temporary_directory here;
    {
        const reported_page_size pages{large_page};
        REQUIRE(environment::create(here.path(), map_size, environment::syncing::every_commit));
    }
    // Each time the map begins at another place within a large page.
    std::vector<void*> spacers;
    for (int round = 0; round < 16; ++round) {
        const auto opened = environment::open(here.path(), map_size);
        REQUIRE(opened);
        CHECK((*opened)->page_size() == large_page);
        const char* const begin = (*opened)->map_begin();
        REQUIRE(begin != nullptr);
        CHECK(std::memcmp(begin + 16, "\xde\xc0\xef\xbe", 4) == 0);
        (*opened)->drop_resident();
        spacers.push_back(
            ::mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        );
    }
    for (void* const each : spacers) {
        ::munmap(each, 4096);
    }
}

} // namespace conclave::store::testing
