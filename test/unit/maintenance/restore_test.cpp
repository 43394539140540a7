/// Backups with keys of etcd clients, and the servers that are restored from them.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/maintenance/checkpoint_examination.hpp"
#include "server/tools/maintenance/restore.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/subtree_extraction.hpp"
#include "test/unit/log/temporary_directory.hpp"
#include "test/unit/maintenance/written_history.hpp"

#include <catch2/catch.hpp>

#include <sstream>

using namespace conclave;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;
using kv::method;
using test::written_history;

namespace {

/// A server with a backup, from which other servers are restored.
class backed_up_server {
public:
    backed_up_server() {
        auto opened = backup_directory::open(path_, backup_directory::purpose::writing);
        REQUIRE(opened);
        backup_.emplace(*std::move(opened));
    }

    written_history& history() { return history_; }

    void back_up_whole() {
        history_.save();
        history_.back_up_whole(*backup_);
    }

    void back_up_changes() { history_.back_up_changes(*backup_); }

    restore_report restore(const std::string& name, const restore_target& target = {}) {
        txnlog::posix_file_system files;
        const auto restored = restore_backup(files, path_, {scratch_ / name, {}}, target);
        INFO((restored ? "" : restored.error()));
        REQUIRE(restored);
        return *restored;
    }

    /// Further restores read only the file of the first snapshot.
    void use_snapshot_file() { path_ /= backup_->manifest().series.front().snapshot.file; }

    checkpoint_facts examine(const std::string& name) {
        const auto facts = examine_checkpoint(scratch_ / (name + "/conclave/checkpoint"));
        REQUIRE(facts);
        CHECK(facts->damage.empty());
        return *facts;
    }

    /// Opens the restored state as a server does when it starts.
    void visit(const std::string& name, function_ref<void(const kv::state&)> look) {
        const auto opened = checkpoint_builder::open(scratch_ / (name + "/conclave/checkpoint"));
        REQUIRE(opened);
        const core::applied_state state{(*opened)->rows()};
        look(state.keys());
    }

    [[nodiscard]] const std::filesystem::path& backup_path() const { return path_; }

private:
    test::temporary_directory scratch_;
    std::filesystem::path path_{scratch_ / "backup"};
    std::optional<backup_directory> backup_;
    written_history history_{scratch_ / "server"};
};

std::vector<bytes> keys_of(const kv::state& from, std::int64_t lease) {
    std::vector<bytes> found;
    from.for_each_key_of(kv::lease_id{lease}, [&](bytes_view key) { found.emplace_back(key); });
    return found;
}

} // namespace

TEST_CASE("restore: keys and leases stay", "[restore][kv]") {
    backed_up_server server;
    server.history().order(method::begin, {});
    server.history().order(method::lease_grant, kv::lease_grant_request{60, 5});
    server.history().order(method::put, kv::put_request{"a", "first"});
    server.history().order(method::put, kv::put_request{"b", "second", 5});
    server.back_up_whole();
    const restore_report report = server.restore("one");
    CHECK(report.key_count == 2);
    CHECK_THAT(to_text(report), Contains("nodes and 2 keys as of zxid 0x100000004"));
    server.visit("one", [](const kv::state& keys) {
        CHECK(keys.revision() == 3);
        CHECK(keys.key_count() == 2);
        CHECK(keys.find_lease(kv::lease_id{5}) == kv::granted_lease{kv::lease_id{5}, 60});
        CHECK(keys_of(keys, 5) == std::vector<bytes>{"b"});
    });
}

TEST_CASE("restore: a snapshot file gives the same state as its backup", "[restore][kv]") {
    backed_up_server server;
    server.history().order(method::begin, {});
    server.history().order(method::put, kv::put_request{"a", "first"});
    server.back_up_whole();
    const restore_report of_directory = server.restore("one");
    server.use_snapshot_file();
    const restore_report of_file = server.restore("two");
    CHECK(of_file.digest == of_directory.digest);
    CHECK(of_file.goes_on_behind == of_directory.goes_on_behind);
}

TEST_CASE("restore: all servers come to the same state", "[restore][kv]") {
    backed_up_server server;
    server.history().order(method::begin, {});
    server.history().order(method::put, kv::put_request{"a", "first"});
    server.back_up_whole();
    const restore_report one = server.restore("one");
    const restore_report two = server.restore("two");
    CHECK(one.digest == two.digest);
    CHECK(one.goes_on_behind == two.goes_on_behind);
    const checkpoint_facts facts = server.examine("one");
    CHECK(digest_text(facts.digest_high, facts.digest_low) == one.digest);
}

TEST_CASE(
    "restore: writes of etcd clients since the snapshot are applied up to the target",
    "[restore][kv]"
) {
    backed_up_server server;
    server.history().create_node("/node");
    server.back_up_whole(); // before the first write of an etcd client
    server.history().order(method::begin, {});
    const zxid target = server.history().order(method::put, kv::put_request{"a", "first"});
    server.history().order(method::put, kv::put_request{"b", "second"});
    server.back_up_changes();
    server.history().order(method::delete_range, kv::delete_range_request{"a"});
    server.back_up_changes();
    CHECK(server.restore("newest").key_count == 1);
    CHECK(server.examine("newest").keys.revision == 4);
    restore_target early;
    early.at = target;
    CHECK(server.restore("early", early).key_count == 1);
    CHECK(server.examine("early").keys.revision == 2);
}

TEST_CASE("restore: a state without keys has none afterwards", "[restore][kv]") {
    backed_up_server server;
    server.history().create_node("/node");
    server.back_up_whole();
    CHECK_THAT(to_text(server.restore("one")), Contains("nodes as of zxid"));
    CHECK_FALSE(server.examine("one").keys.exist());
}

TEST_CASE("subtree extraction: the keys that are left out are counted", "[restore][kv]") {
    backed_up_server server;
    server.history().create_node("/node");
    server.history().order(method::begin, {});
    server.history().order(method::put, kv::put_request{"a", "first"});
    server.back_up_whole();
    std::ostringstream file;
    const auto report = extract_subtree(server.backup_path(), {}, "/", file);
    REQUIRE(report);
    CHECK(report->key_count == 1);
    CHECK_THAT(to_text(*report), Contains("also holds 1 keys of etcd clients"));
}
