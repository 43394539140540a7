/// The examination of a checkpoint with keys of etcd clients.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/tools/maintenance/checkpoint_examination.hpp"
#include "test/unit/log/temporary_directory.hpp"
#include "test/unit/maintenance/written_history.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;
using kv::method;
using test::written_history;

namespace {

/// A checkpoint that a test fills, and what the examination says of it.
class examined_checkpoint {
public:
    written_history& history() { return history_; }

    checkpoint_facts examine() {
        const auto facts = examine_checkpoint(directory_);
        INFO((facts ? "" : facts.error().text));
        REQUIRE(facts);
        return *facts;
    }

    void edit(function_ref<void(rows::write_buffer&)> change) {
        const auto opened = checkpoint_builder::open(directory_);
        REQUIRE(opened);
        change((*opened)->rows());
        REQUIRE((*opened)->save());
    }

private:
    test::temporary_directory scratch_;
    std::filesystem::path directory_{scratch_ / "checkpoint"};
    written_history history_{directory_};
};

void write_keys(written_history& to) {
    to.order(method::begin, {});
    to.order(method::lease_grant, kv::lease_grant_request{60, 5});
    to.order(method::put, kv::put_request{"a", "first"});
    to.order(method::put, kv::put_request{"a", "second"});
    to.order(method::put, kv::put_request{"b", "third", 5});
}

} // namespace

TEST_CASE("checkpoint examination: keys and their history are counted", "[examination][kv]") {
    examined_checkpoint checkpoint;
    write_keys(checkpoint.history());
    checkpoint.history().create_node("/node");
    const rows::digest digest = checkpoint.history().state().digest();
    checkpoint.history().save();
    const checkpoint_facts facts = checkpoint.examine();
    CHECK(facts.damage.empty());
    CHECK(facts.keys.revision == 4);
    CHECK(facts.keys.compacted_revision == 0);
    CHECK(facts.keys.key_count == 2);
    CHECK(facts.keys.size_bytes == 13); // a, second, b, third
    CHECK(facts.keys.lease_count == 1);
    CHECK(facts.keys.change_count == 3);
    CHECK(rows::digest{facts.digest_high, facts.digest_low} == digest);
}

TEST_CASE(
    "checkpoint examination: without a write of an etcd client there are no keys",
    "[examination][kv]"
) {
    examined_checkpoint checkpoint;
    checkpoint.history().create_node("/node");
    checkpoint.history().save();
    const checkpoint_facts facts = checkpoint.examine();
    CHECK(facts.damage.empty());
    CHECK_FALSE(facts.keys.exist());
}

TEST_CASE("checkpoint examination: damage in any table of keys is reported", "[examination][kv]") {
    const auto [in, key] = GENERATE(table<rows::table, bytes>({
        {rows::table::kv_key, "a"},
        {rows::table::kv_event, bytes{"\0\0\0\0\0\0\0\3\0\0\0\0", 12}},
        {rows::table::kv_lease, bytes{"\0\0\0\0\0\0\0\5", 8}},
        {rows::table::kv_attached, bytes{"\0\0\0\0\0\0\0\5b", 9}},
        {rows::table::kv_meta, "state"},
    }));
    const bool is_lost = GENERATE(true, false);
    examined_checkpoint checkpoint;
    write_keys(checkpoint.history());
    checkpoint.history().save();
    checkpoint.edit([&, in = in, name = bytes_view{key}](rows::write_buffer& rows) {
        const auto row = rows.get(in, name);
        REQUIRE(row);
        bytes flipped{*row};
        if (is_lost || flipped.empty()) { // the key of such a row says everything
            return rows.erase(in, name);
        }
        flipped[flipped.size() / 2] ^= 1;
        rows.put(in, name, flipped);
    });
    INFO(static_cast<int>(in) << " " << is_lost);
    CHECK_FALSE(checkpoint.examine().damage.empty());
}
