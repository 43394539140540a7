#include "server/disk/store/database/environment.hpp"
#include "test/unit/store/disk_tap.hpp"
#include "test/unit/store/store_fixture.hpp"

#include <cstring>
#include <sys/mman.h>
#include <vector>

namespace conclave::store::testing {

namespace {

/// As releases up to 0.3.0 made it.
void create_with_pages_of_machine(const std::filesystem::path& directory) {
    MDB_env* env = nullptr;
    MDB_txn* txn = nullptr;
    REQUIRE(mdb_env_create(&env) == 0);
    REQUIRE(mdb_env_set_maxdbs(env, rows::table_count) == 0);
    REQUIRE(mdb_env_open(env, directory.c_str(), 0, 0600) == 0);
    REQUIRE(mdb_txn_begin(env, nullptr, 0, &txn) == 0);
    MDB_dbi table = 0;
    for (const rows::table each : all_tables) {
        REQUIRE(mdb_dbi_open(txn, bytes{rows::name(each)}.c_str(), MDB_CREATE, &table) == 0);
    }
    MDB_val key = value_of(format_version_key);
    MDB_val format = value_of({"\0\0\0\1", 4});
    REQUIRE(mdb_dbi_open(txn, "meta", 0, &table) == 0);
    REQUIRE(mdb_put(txn, table, &key, &format, 0) == 0);
    REQUIRE(mdb_txn_commit(txn) == 0);
    mdb_env_close(env);
}

} // namespace

TEST_CASE("environment: a new file has the same bytes on machines with any page size", "[store]") {
    const auto file_for = [](long reported_size) {
        constexpr std::size_t map_size = std::size_t{16} << 20;
        const temporary_directory here;
        const reported_page_size pages{reported_size};
        REQUIRE(environment::create(here.path(), map_size, environment::syncing::every_commit));
        const auto opened = environment::open(here.path(), map_size);
        REQUIRE(opened);
        CHECK((*opened)->page_size() == 4096);
        REQUIRE((*opened)->map_begin() != nullptr);
        bytes file{(*opened)->map_begin(), std::filesystem::file_size(data_file(here.path()))};
        for (const std::size_t random_id_at : {24U, 4096U + 24U}) {
            file.replace(random_id_at, 8, 8, '\0');
        }
        return file;
    };
    const long large_page = GENERATE(16384, 65536);
    CHECK((file_for(large_page) == file_for(4096)));
}

TEST_CASE("environment: the map is found in a file of a machine with larger pages", "[store]") {
    constexpr std::size_t map_size = std::size_t{16} << 20;
    constexpr long large_page = 32768; // the most that LMDB takes, on machines with 64 KiB
    const temporary_directory here;
    {
        const reported_page_size pages{large_page};
        create_with_pages_of_machine(here.path());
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
