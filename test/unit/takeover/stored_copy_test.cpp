#include "server/tools/from_zookeeper/takeover/disk_space.hpp"
#include "server/tools/from_zookeeper/takeover/stored_copy.hpp"
#include "server/tools/maintenance/checkpoint_examination.hpp"
#include "server/tools/maintenance/temporary_directory.hpp"
#include "test/unit/maintenance/zookeeper_bytes.hpp"

#include <conclave/path.hpp>

#include <catch2/catch.hpp>

#include <random>

namespace conclave::takeover {

namespace {

using test::jute_of;

/// Plays a ZooKeeper whose clients change the same few paths at random, one of them with a quota.
class busy_zookeeper {
public:
    explicit busy_zookeeper(unsigned seed) : random_(seed) {
        state_.begin_with_first_transaction();
        commit(opcode::create_session, jute_of(4000));
        create("/zookeeper/quota/a", false);
        create("/zookeeper/quota/a/zookeeper_stats", false);
    }

    void write(int count) {
        for (int index = 0; index < count; ++index) {
            write_once();
        }
    }

    /// Clients write between any two nodes, as they do in ZooKeeper.
    event::snapshot snapshot(int writes_between) {
        const zxid at = state_.last();
        test::snapshot_writer file;
        file.sessions({state_.sessions().begin(), state_.sessions().end()}).acls({});
        append_subtree(file, "/", writes_between);
        const bytes content = file.end_of_nodes().seal().octets();
        return {at, std::make_unique<test::text_source>(content, content.size()), true, {}, {}};
    }

    void feed(stored_copy& copy) const {
        for (auto at = static_cast<std::size_t>(copy.position().last.value); at < log.size();
             ++at) {
            REQUIRE(copy.apply(*maintenance::decode_zookeeper_transaction(log[at]), true));
            REQUIRE(copy.mismatch().empty());
        }
        REQUIRE(copy.on_linked(epoch{0}));
    }

    std::vector<bytes> log;

private:
    void commit(opcode type, const bytes& body) {
        const maintenance::zookeeper_transaction next{
            session_, 0, state_.last().next(), 1000, static_cast<std::int32_t>(type), body};
        REQUIRE(state_.apply(next));
        log.push_back(jute_of(next) + body + jute_of(2, state_.zookeeper_digest()));
    }

    void create(const bytes& path, bool is_ephemeral) {
        const auto parent = state_.nodes().find(bytes{path::parent_of(path)});
        if (parent != state_.nodes().end() && parent->second.owner == 0) {
            commit(
                opcode::create,
                test::create_body(path, "new", is_ephemeral, parent->second.cversion + 1)
            );
        }
    }

    [[nodiscard]] std::vector<bytes> paths_with(auto matches) const {
        std::vector<bytes> found;
        for (const auto& [path, node] : state_.nodes()) {
            if (path != "/" && matches(path, node)) {
                found.push_back(path);
            }
        }
        return found;
    }

    [[nodiscard]] std::vector<bytes> children_of(const bytes& parent) const {
        return paths_with([&](auto& path, auto&) { return path::parent_of(path) == parent; });
    }

    void write_once() {
        bytes path;
        for (auto depth = 1 + random_() % 3; depth > 0; --depth) {
            path += random_() % 2 == 0 ? "/a" : "/b";
        }
        if (random_() % 20 == 0) {
            commit(opcode::close_session, jute_of(paths_with([](auto&, auto& node) {
                       return node.owner != 0;
                   })));
            ++session_;
            commit(opcode::create_session, jute_of(4000));
        } else if (!state_.has_node(path)) {
            create(path, random_() % 5 == 0);
        } else if (random_() % 3 != 0 && children_of(path).empty()) {
            commit(opcode::remove, jute_of(path));
        } else {
            const bytes data(random_() % 9, 'x');
            commit(opcode::set_data, jute_of(path, data, state_.nodes().at(path).version + 1));
        }
    }

    void append_subtree(test::snapshot_writer& file, const bytes& path, int writes_between) {
        write(writes_between);
        if (!state_.has_node(path)) {
            return;
        }
        const maintenance::zookeeper_node& node = state_.nodes().at(path);
        file.node(
            path == "/" ? "" : path,
            node.data,
            {node.czxid.value,
             node.mzxid.value,
             node.ctime_ms,
             node.mtime_ms,
             node.version,
             node.cversion,
             node.aversion,
             node.owner,
             node.pzxid.value}
        );
        for (const bytes& child : children_of(path)) {
            append_subtree(file, child, writes_between);
        }
    }

    std::mt19937 random_;
    maintenance::zookeeper_state state_;
    std::int64_t session_ = 1;
};

} // namespace

TEST_CASE("copy: its state depends neither on the time of the snapshot nor on restarts") {
    const unsigned seed = GENERATE(range(1U, 31U));
    CAPTURE(seed);
    const auto scratch = maintenance::temporary_directory::make();
    const auto place = scratch->path() / "fuzzy";
    busy_zookeeper old{seed};
    old.write(30);

    auto copy = stored_copy::load(place, old.snapshot(12));
    old.feed(*copy);
    copy->save();
    old.write(30);
    old.feed(*copy);
    copy.reset(); // a crash
    copy = stored_copy::open(place);
    old.write(30);
    old.feed(*copy);

    const auto exact = stored_copy::load(scratch->path() / "exact", old.snapshot(0));
    old.feed(*exact);
    CHECK(copy->current_mark().sum == exact->current_mark().sum);
    CHECK(copy->nodes().totals().counted.data_size == exact->nodes().totals().counted.data_size);
    CHECK(copy->verified_count() > 10);
    copy->seal();
    copy.reset();
    CHECK(maintenance::examine_checkpoint(place)->damage == "");
}

TEST_CASE("copy: it notices what would make it differ from ZooKeeper") {
    const auto scratch = maintenance::temporary_directory::make();
    const auto place = scratch->path() / "copy";
    busy_zookeeper old{1};
    auto copy = stored_copy::load(place, old.snapshot(0));

    SECTION("a fuzzy copy is not continued") {
        copy->save();
        copy.reset();
        CHECK(stored_copy::open(place) == nullptr);
        return;
    }
    old.feed(*copy);
    old.write(30);
    const auto apply = [&](std::size_t index, bool verifies = true) {
        return copy->apply(*maintenance::decode_zookeeper_transaction(old.log[index]), verifies);
    };
    old.log[3].back() ^= 1;
    SECTION("a gap") {
        CHECK(apply(4).error() == "transactions between zxid 0x3 and 0x5 are missing");
    }
    SECTION("another digest counts until one matches") {
        CHECK(apply(3));
        CHECK(copy->mismatch() == "the digest of the copy differs from ZooKeeper's at zxid 0x4");
        CHECK(apply(4));
        CHECK(copy->mismatch().empty());
    }
    SECTION("a copy with another digest is not saved") {
        copy->save();
        CHECK(apply(3));
        copy->save();
        copy.reset();
        CHECK(stored_copy::open(place)->position().last == zxid{3});
    }
    SECTION("another digest is accepted on request") {
        CHECK(apply(3, false));
        CHECK(copy->mismatch().empty());
    }
}

TEST_CASE("copy: it needs space on the disk that its directory will be on") {
    const auto scratch = maintenance::temporary_directory::make();
    CHECK_THROWS_WITH(
        require_space(scratch->path() / "not" / "yet", std::int64_t{1} << 60),
        Catch::Contains("is too full")
    );
}

} // namespace conclave::takeover
