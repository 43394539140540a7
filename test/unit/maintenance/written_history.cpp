#include "test/unit/maintenance/written_history.hpp"

#include "server/disk/archive/history_archive_writer.hpp"
#include "server/disk/store/snapshots/snapshot_stream.hpp"
#include "test/support/whole_snapshot.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

using maintenance::backup_directory;

written_history::written_history(std::filesystem::path directory)
    : directory_(std::move(directory)) {
    open();
    const replica::epoch_start start{{7, 7, 7}, 1, server_id{1}};
    append(
        zab::entry_kind::epoch_start,
        zab::encode(zab::epoch_start{true, {}, replica::encode(start)})
    );
}

void written_history::open() {
    auto opened = maintenance::checkpoint_builder::open(directory_);
    REQUIRE(opened);
    checkpoint_ = *std::move(opened);
    replay_ = std::make_unique<maintenance::history_replay>(*checkpoint_);
}

zxid written_history::append(zab::entry_kind kind, bytes body) {
    if (!checkpoint_) {
        open();
    }
    const zab::position last = state().last_applied();
    zab::entry next;
    next.previous = last.at;
    next.at = kind == zab::entry_kind::epoch_start ? zxid{epoch{1}, 0} : last.at.next();
    next.kind = kind;
    next.time_ms = 1'790'000'000'000 + next.at.counter();
    next.body = std::move(body);
    next.chain = zab::chain_after(last.chain, next);
    const auto applied = replay_->apply(next);
    INFO((applied ? "" : applied.error()));
    REQUIRE(applied);
    entries_.push_back(next);
    return next.at;
}

zxid written_history::create_node(bytes_view path) {
    tree::create_node made;
    made.path = path;
    made.data = bytes{"data"};
    made.parent_child_counter = 1;
    return append(
        zab::entry_kind::application,
        entries::encode({{}, entries::tree_changes{{std::move(made)}}})
    );
}

zxid written_history::order(kv::method what, bytes_view request) {
    return append(
        zab::entry_kind::application, entries::encode({{}, kv::order{1, what, {}, request}})
    );
}

void written_history::save() {
    REQUIRE(replay_->save(state().history()));
    replay_.reset();
    checkpoint_.reset();
}

void written_history::back_up_whole(backup_directory& to) {
    const std::string file = "snapshot-" + std::to_string(++file_count_);
    const auto fill = [&](maintenance::octet_sink sink) -> result<void, std::string> {
        store::checkpoint_settings settings;
        settings.directory = directory_;
        const auto opened = store::checkpoint_store::open(settings);
        REQUIRE(opened);
        const auto stream = (*opened)->open_snapshot({});
        REQUIRE(stream);
        REQUIRE(store::write_snapshot(**stream, sink));
        return {};
    };
    const auto size = to.write_new(file, fill);
    REQUIRE(size);
    const auto added = to.add_snapshot(file, *size);
    INFO((added ? "" : added.error()));
    REQUIRE(added);
}

void written_history::back_up_changes(backup_directory& to) {
    const std::string file = "log-" + std::to_string(++file_count_);
    const zxid behind = to.manifest().series.back().end().at;
    bytes content;
    archive::history_archive_writer writer{
        content, behind, archive::history_content::changes_of_keys};
    for (const zab::entry& each : entries_) {
        if (each.at > behind) {
            writer.add(content, zab::to_log_record(each).payload);
        }
    }
    writer.end(content, entries_.back().at);
    const auto fill = [&](maintenance::octet_sink sink) -> result<void, std::string> {
        REQUIRE(sink(content));
        return {};
    };
    const auto size = to.write_new(file, fill);
    REQUIRE(size);
    REQUIRE(to.add_log(file, *size));
}

} // namespace conclave::test
