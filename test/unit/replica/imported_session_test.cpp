#include "server/core/applied_state.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "test/support/replica_driver.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;

namespace {

constexpr session_id imported{0x77};
const bytes old_password(session_password_size, 'z');

/// A disk with a session that another system has opened.
replica_disk disk_with_imported_session() {
    replica_disk disk;
    rows::write_buffer rows{disk.tables};
    core::applied_state whole{rows}; // an import also writes the tree and the history
    bytes key;
    bytes row;
    jute::writer{key}(imported);
    jute::writer{row}(std::int32_t{8000}, old_password);
    rows.put(rows::table::session, key, row);
    disk.tables.commit(*whole.freeze());
    disk.tables.reopen();
    return disk;
}

} // namespace

TEST_CASE("imported session: its client keeps the password that it had", "[handshake][import]") {
    replica_disk disk = disk_with_imported_session();
    replica_driver server{disk};
    const auto first = server.resume(imported, old_password);
    REQUIRE(server.log_of(first).handshake);
    CHECK(server.log_of(first).handshake->session == imported);
    CHECK(server.log_of(first).handshake->password == old_password);
    const auto again = server.resume(imported, old_password);
    CHECK(server.log_of(again).handshake->password == old_password);
}

TEST_CASE("imported session: a wrong password is refused", "[handshake][import]") {
    replica_disk disk = disk_with_imported_session();
    replica_driver server{disk};
    const auto thief = server.resume(imported, bytes(session_password_size, 'x'));
    CHECK(server.log_of(thief).handshake->session == session_id{});
}
