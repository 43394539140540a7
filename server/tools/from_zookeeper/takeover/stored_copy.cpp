#include "server/tools/from_zookeeper/takeover/stored_copy.hpp"

#include "server/core/rows/checked_row.hpp"
#include "server/tools/from_zookeeper/import/import.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/maintenance/founding.hpp"

#include <algorithm>

namespace conclave::takeover {

namespace {

constexpr bytes_view progress_key = "takeover";

} // namespace

stored_copy::stored_copy(
    std::unique_ptr<maintenance::checkpoint_builder> checkpoint,
    const std::optional<progress_row>& saved
)
    : checkpoint_(std::move(checkpoint))
    , nodes_(*checkpoint_, saved ? std::optional{saved->totals} : std::nullopt)
    , row_(saved.value_or(progress_row{})) {
    nodes_.set_last(row_.position.last);
}

std::unique_ptr<stored_copy> stored_copy::open(const std::filesystem::path& directory) {
    if (!std::filesystem::exists(directory / "data.mdb")) {
        return nullptr;
    }
    auto checkpoint = maintenance::checkpoint_builder::open(directory);
    if (!checkpoint) {
        refuse("{}; --fresh discards this copy of ZooKeeper's data", checkpoint.error());
    }
    const auto row = (*checkpoint)->rows().get(rows::table::meta, progress_key);
    if (!row) {
        return nullptr;
    }
    const auto saved = rows::decode_checked<progress_row>(rows::table::meta, progress_key, *row);
    return std::unique_ptr<stored_copy>{new stored_copy{std::move(*checkpoint), saved}};
}

std::unique_ptr<stored_copy>
stored_copy::load(const std::filesystem::path& directory, const event::snapshot& from) {
    std::filesystem::remove_all(directory);
    std::unique_ptr<stored_copy> copy{
        new stored_copy{or_refuse(maintenance::checkpoint_builder::open(directory)), std::nullopt}};
    if (from.has_header) {
        or_refuse(read_zookeeper_snapshot(*from.content, copy->nodes_));
    } else {
        maintenance::archive_reader in{*from.content};
        read_zookeeper_snapshot_body(in, copy->nodes_);
        if (!in.ok()) {
            refuse("the snapshot of ZooKeeper's leader cannot be loaded: {}", in.problem());
        }
    }
    copy->nodes_.set_last(from.at);
    return copy;
}

result<void, std::string>
stored_copy::apply(const maintenance::zookeeper_transaction& next, bool verifies) {
    constexpr std::uint32_t mark_interval = 256;
    const zxid last = nodes_.last();
    // ZooKeeper 3.5 updates its sessions after the zxid, so a snapshot may lack such a change.
    const auto type = static_cast<opcode>(next.type);
    const bool repairs_sessions =
        !nodes_.is_complete() && (type == opcode::create_session || type == opcode::close_session);
    if (next.at <= last && !repairs_sessions) {
        return {};
    }
    if (next.at > last && !maintenance::is_next_zxid(last, next.at)) {
        return unexpected{fmt::format(
            "transactions between zxid 0x{:x} and 0x{:x} are missing", last.value, next.at.value
        )};
    }
    if (const auto applied = nodes_.apply(next); !applied) {
        refuse(
            "{}: this release does not know that kind of transaction. Upgrade Conclave",
            applied.error()
        );
    }
    is_saved_ = false;
    row_.time_ms = next.time_ms;
    expected_ = verifies && next.at > last ? maintenance::digest_behind(next.type, next.body)
                                           : std::nullopt;
    if (!nodes_.is_complete()) {
        or_refuse(checkpoint_->save_if_large());
        return {};
    }
    if (next.at.counter() % mark_interval == 0) {
        round_mark_ = current_mark();
    }
    verify();
    return {};
}

void stored_copy::verify() {
    const auto expected = std::exchange(expected_, std::nullopt);
    if (!expected || expected->version != maintenance::known_digest_version) {
        return;
    }
    if (static_cast<std::uint64_t>(expected->value) == nodes_.totals().zookeeper_digest) {
        ++row_.verified_count;
        mismatch_.clear();
    } else if (mismatch_.empty()) {
        mismatch_ = fmt::format(
            "the digest of the copy differs from ZooKeeper's at zxid 0x{:x}", nodes_.last().value
        );
    }
}

result<void, std::string> stored_copy::on_linked(epoch of_leader) {
    row_.position.followed = of_leader;
    is_saved_ = false;
    if (!nodes_.is_complete()) {
        if (auto completed = nodes_.complete(); !completed) {
            return completed;
        }
    }
    verify();
    return {};
}

void stored_copy::set_origin(std::string text) {
    row_.origin = std::move(text);
    is_saved_ = false;
}

void stored_copy::save() {
    if (is_saved_ || !nodes_.is_complete() || !mismatch_.empty()) {
        return;
    }
    nodes_.flush();
    row_.position = position();
    row_.totals = nodes_.totals();
    checkpoint_->rows().put(rows::table::meta, progress_key, rows::encode_checked(row_));
    or_refuse(checkpoint_->save());
    is_saved_ = true;
}

bool stored_copy::has_many_changes() const {
    constexpr std::size_t unsaved_size_max = std::size_t{16} << 20;
    return nodes_.is_complete() && checkpoint_->rows().active_size() > unsaved_size_max;
}

/// The row has no secret yet. The first leader draws one, so servers that end at different zxids
/// still belong to one ensemble, and elect the newest.
void stored_copy::seal() {
    nodes_.remove_orphans();
    const state_mark end = current_mark();
    checkpoint_->rows().erase(rows::table::meta, progress_key);
    or_refuse(checkpoint_->save(maintenance::imported_history(end.at, end.sum, row_.time_ms)));
}

zxid stored_copy::reached() const {
    return std::max(nodes_.last(), zxid{row_.position.followed, 0});
}

state_mark stored_copy::current_mark() {
    nodes_.flush();
    return {reached(), nodes_.digest()};
}

} // namespace conclave::takeover
