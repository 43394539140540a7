#include "server/disk/store/durable_directory.hpp"
#include "test/unit/store/disk_tap.hpp"
#include "test/unit/store/store_fixture.hpp"

#include <optional>

namespace conclave::store::testing {

namespace {

namespace fs = std::filesystem;

/// A directory "checkpoint" with a file of that content, and another one in its staging place.
struct two_versions {
    temporary_directory here;
    fs::path place = here.path() / "checkpoint";

    explicit two_versions(bool has_old = true) {
        if (has_old) {
            fs::create_directory(place);
            write_file(place / "file", "old");
        }
        REQUIRE(make_staging(place));
        write_file(staging_of(place) / "file", "new");
    }

    [[nodiscard]] std::size_t entry_count() const {
        return static_cast<std::size_t>(
            std::distance(fs::directory_iterator{here.path()}, fs::directory_iterator{})
        );
    }
};

} // namespace

TEST_CASE("durable directory: it takes its place with and without flags of rename", "[store]") {
    const bool knows_flags = GENERATE(true, false);
    std::optional<plain_renames> without;
    if (!knows_flags) {
        without.emplace();
    }
    const bool has_old = GENERATE(true, false);
    const two_versions versions{has_old};
    REQUIRE(install_staging(versions.place, replacing::allowed));
    CHECK(file_octets(versions.place / "file") == "new");
    CHECK(versions.entry_count() == 1);
}

TEST_CASE("durable directory: nothing is replaced that must not be", "[store]") {
    const bool knows_flags = GENERATE(true, false);
    std::optional<plain_renames> without;
    if (!knows_flags) {
        without.emplace();
    }
    const two_versions versions;
    const auto refused = install_staging(versions.place, replacing::forbidden);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == store_errc::exists);
    CHECK(file_octets(versions.place / "file") == "old");
}

TEST_CASE(
    "durable directory: a crash between the two steps of a replacement undoes it", "[store]"
) {
    const two_versions versions;
    fs::rename(versions.place, versions.here.path() / "checkpoint.replaced");
    REQUIRE(settle_replacement(versions.place));
    CHECK(file_octets(versions.place / "file") == "old");
    const plain_renames without;
    REQUIRE(install_staging(versions.place, replacing::allowed));
    CHECK(file_octets(versions.place / "file") == "new");
}

TEST_CASE("durable directory: a crash after both steps of a replacement keeps it", "[store]") {
    const two_versions versions;
    fs::rename(versions.place, versions.here.path() / "checkpoint.replaced");
    fs::rename(staging_of(versions.place), versions.place);
    REQUIRE(settle_replacement(versions.place));
    CHECK(file_octets(versions.place / "file") == "new");
    CHECK(versions.entry_count() == 1);
}

TEST_CASE(
    "durable directory: a store that was moved aside is opened and not made anew", "[store]"
) {
    const temporary_directory here;
    const auto settings = settings_in(here.path() / "checkpoint");
    must_commit(*must_open(settings), {{{table::node, "a"}, "1"}});
    fs::rename(here.path() / "checkpoint", here.path() / "checkpoint.replaced");
    const auto store = must_open(settings);
    CHECK_FALSE(store->was_created());
    CHECK(contents(store->reader()).size() == 1);
}

} // namespace conclave::store::testing
