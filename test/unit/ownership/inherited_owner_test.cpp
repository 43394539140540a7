#include "server/system/ownership/inherited_owner.hpp"
#include "test/unit/log/temporary_directory.hpp"

#include <catch2/catch.hpp>

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <sys/stat.h>
#include <unistd.h>

using namespace conclave;
using namespace conclave::test;

namespace {

namespace fs = std::filesystem;

constexpr uid_t service_user = 65534;
constexpr gid_t service_group = 65533;

struct ids {
    uid_t user{};
    gid_t group{};

    friend bool operator==(const ids&, const ids&) = default;
};

constexpr ids service{service_user, service_group};
constexpr ids root{0, 0};

ids owner_of(const std::string& path) {
    struct stat status {};

    REQUIRE(::lstat(path.c_str(), &status) == 0);
    return {status.st_uid, status.st_gid};
}

void open_and_close(const std::string& path) {
    const int opened = ownership::open_or_create(path, O_RDWR, 0600);
    REQUIRE(opened >= 0);
    ::close(opened);
}

bool is_root() {
    return ::geteuid() == 0; // only root can give files away
}

} // namespace

TEST_CASE("ownership: what root creates belongs to the owner of the directory", "[ownership]") {
    if (!is_root()) {
        return;
    }
    const temporary_directory scratch;
    REQUIRE(::chown(scratch.path().c_str(), service_user, service_group) == 0);
    open_and_close(scratch / "file");
    CHECK(owner_of(scratch / "file") == service);
    REQUIRE(ownership::make_directory(scratch / "directory", 0700) == 0);
    CHECK(owner_of(scratch / "directory") == service);
    std::error_code failed;
    ownership::make_directories(scratch / "a/b/c/", failed);
    REQUIRE_FALSE(failed);
    CHECK(owner_of(scratch / "a") == service);
    CHECK(owner_of(scratch / "a/b/c") == service);
}

TEST_CASE("ownership: what exists keeps its owner", "[ownership]") {
    if (!is_root()) {
        return;
    }
    const temporary_directory scratch;
    const temporary_directory elsewhere;
    std::ofstream{elsewhere / "secret"} << "root's";
    std::ofstream{scratch / "old"} << "root's";
    fs::create_symlink(elsewhere / "secret", scratch / "link");
    fs::create_symlink(elsewhere / "new", scratch / "dangling");
    REQUIRE(::chown(scratch.path().c_str(), service_user, service_group) == 0);
    for (const char* const name : {"old", "link", "dangling"}) {
        open_and_close(scratch / name);
        CHECK(owner_of(scratch / name) == root);
    }
    CHECK(owner_of(elsewhere / "secret") == root);
    CHECK(owner_of(elsewhere / "new") == root);
}

TEST_CASE("ownership: errors are those of open and mkdir", "[ownership]") {
    const temporary_directory scratch;
    CHECK(ownership::open_or_create(scratch / "missing/file", O_RDWR, 0600) == -1);
    CHECK(errno == ENOENT);
    CHECK(ownership::make_directory(scratch / "missing/directory", 0700) == -1);
    CHECK(errno == ENOENT);
    CHECK(ownership::make_directory(scratch.path(), 0700) == -1);
    CHECK(errno == EEXIST);
    std::ofstream{scratch / "file"} << "text";
    std::error_code failed;
    ownership::make_directories(scratch / "file/below", failed);
    CHECK(failed);
}

TEST_CASE("ownership: a file in place of a directory is an error", "[ownership]") {
    const temporary_directory scratch;
    open_and_close(scratch / "file");
    std::error_code failed;
    ownership::make_directories(fs::path{scratch / "file"} / "below", failed);
    CHECK(failed == std::errc::not_a_directory);
    ownership::make_directories(scratch / "file", failed);
    CHECK(failed == std::errc::not_a_directory);
    ownership::make_directories(fs::path{scratch / "new"} / "below", failed);
    CHECK_FALSE(failed);
    CHECK(fs::is_directory(fs::path{scratch / "new"} / "below"));
}
