#include "server/tools/from_zookeeper/import/zookeeper_directory.hpp"

#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_listing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

namespace conclave::maintenance {

namespace {

constexpr std::size_t named_count_max = 5;

class directory_reader {
public:
    directory_reader(zookeeper_listing files, zookeeper_log_use log)
        : files_(std::move(files)), log_(log) {
        if (log_ == zookeeper_log_use::ignored) {
            files_.logs.clear();
        }
    }

    result<zookeeper_import, std::string> read() {
        if (!files_.problem.empty()) {
            return unexpected{files_.problem};
        }
        take_snapshot();
        if (!found_.state) {
            if (auto begun = begin_without_snapshot(); !begun) {
                return unexpected{begun.error()};
            }
        }
        if (auto replayed = replay(); !replayed) {
            return unexpected{replayed.error()};
        }
        if (auto complete = check_completeness(); !complete) {
            return unexpected{complete.error()};
        }
        found_.epoch = std::max(files_.epoch, found_.state->last().in_epoch().value);
        compare_digest();
        note_unknown_end_of_epoch();
        note_partial_changes();
        found_.state->settle();
        return std::move(found_);
    }

private:
    using outcome = result<void, std::string>;

    /// The newest one that can be read.
    void take_snapshot() {
        for (auto each = files_.snapshots.rbegin(); each != files_.snapshots.rend(); ++each) {
            auto source = open_source(each->path);
            auto state = std::make_unique<zookeeper_state>();
            auto digest = source ? read_zookeeper_snapshot(**source, *state)
                                 : result<std::optional<zookeeper_digest_point>, std::string>{
                                       unexpected{source.error()}};
            if (digest && !state->nodes().contains(bytes{tree::root_path})) {
                digest = unexpected{std::string{"the root node is missing"}};
            }
            if (!digest) {
                found_.notes.push_back(fmt::format("passed over {}: {}", each->path, digest.error())
                );
                continue;
            }
            found_.snapshot = each->path;
            found_.snapshot_at = each->at;
            // Without a log behind it, it is as new as the newest change that it holds.
            state->set_last(
                log_ == zookeeper_log_use::ignored ? std::max(each->at, state->newest_effect())
                                                   : each->at
            );
            found_.state = std::move(state);
            digest_ = *digest;
            return;
        }
    }

    /// Versions before 3.5.3 write no snapshot when they start, so a server with few changes has
    /// nothing but its log.
    outcome begin_without_snapshot() {
        if (files_.logs.empty()) {
            return unexpected{fmt::format(
                "there is no {}snapshot of ZooKeeper in {}: {}",
                files_.snapshots.empty() ? "" : "usable ",
                fmt::join(files_.folders, " or "),
                files_.snapshots.empty()
                    ? "name the dataDir of a ZooKeeper server, followed by its "
                      "dataLogDir if it has one"
                    : fmt::format("{}", fmt::join(found_.notes, "; "))
            )};
        }
        found_.state = std::make_unique<zookeeper_state>();
        found_.state->begin_with_first_transaction();
        return {};
    }

    /// From the log that may hold the first transaction behind the snapshot. One that was made and
    /// never written to says nothing about where the log begins, so the one before it is read too.
    [[nodiscard]] std::vector<named_file> logs_behind_snapshot() const {
        auto first =
            std::find_if(files_.logs.begin(), files_.logs.end(), [&](const named_file& each) {
                return each.at > found_.snapshot_at;
            });
        while (first != files_.logs.begin()) {
            --first;
            if (holds_transactions(*first)) {
                break;
            }
        }
        return {first, files_.logs.end()};
    }

    static bool holds_transactions(const named_file& log) {
        auto source = open_source(log.path);
        bool holds_any = !source; // read by `replay`, which reports the error
        if (source) {
            const auto end = read_zookeeper_log(
                **source,
                [&](const zookeeper_transaction&, std::optional<zookeeper_digest>) {
                    holds_any = true;
                    return false;
                }
            );
            holds_any = holds_any || !end;
        }
        return holds_any;
    }

    outcome replay() {
        for (const named_file& each : logs_behind_snapshot()) {
            auto source = open_source(each.path);
            if (!source) {
                return unexpected{source.error()};
            }
            std::string refused;
            const auto end = read_zookeeper_log(
                **source,
                [&](const zookeeper_transaction& next, std::optional<zookeeper_digest> digest) {
                    refused = take(next, digest);
                    return refused.empty();
                }
            );
            if (!end || !refused.empty()) {
                return unexpected{
                    fmt::format("{}: {}. {}", each.path, end ? refused : end.error(), advice())};
            }
            if (end->is_torn) {
                found_.notes.push_back(fmt::format(
                    "{} ends with an incomplete transaction at offset {}, which was not imported",
                    each.path,
                    end->offset
                ));
            }
        }
        return {};
    }

    /// @return what is wrong; empty if nothing is
    std::string take(const zookeeper_transaction& next, std::optional<zookeeper_digest> digest) {
        log_end_ = std::max(log_end_, next.at);
        const zxid last = found_.state->last();
        if (next.at <= last) {
            has_log_before_ = true;
            return {}; // the snapshot holds it
        }
        if (next.at.in_epoch() != last.in_epoch() && last.counter() != 0 && !has_log_before_) {
            end_of_epoch_ = last;
        }
        has_log_before_ = true;
        if (!is_next_zxid(last, next.at)) {
            return last == zxid{} && found_.snapshot.empty()
                       ? fmt::format(
                             "there is no usable snapshot, and the log begins with zxid 0x{:x}, "
                             "not with the first transaction",
                             next.at.value
                         )
                       : fmt::format(
                             "transactions between zxid 0x{:x} and 0x{:x} are missing",
                             last.value,
                             next.at.value
                         );
        }
        if (const auto applied = found_.state->apply(next); !applied) {
            return applied.error();
        }
        ++found_.replayed_count;
        if (digest) {
            digest_ = zookeeper_digest_point{next.at, *digest};
        } else if (digest_ && digest_->at == last && is_refused_write(next)) {
            digest_->at = next.at;
        }
        return {};
    }

    /// A server writes each transaction to its log before the snapshot can hold it. So the log
    /// reaches as far as the snapshot, or a part of it is not here.
    outcome check_completeness() {
        if (log_ == zookeeper_log_use::required) {
            if (auto covered = check_log_end(); !covered) {
                return covered;
            }
        }
        const std::vector<bytes> unknown = found_.state->paths_without_acl();
        if (unknown.empty()) {
            return {};
        }
        const std::size_t named_count = std::min(unknown.size(), named_count_max);
        return unexpected{fmt::format(
            "{} was taken while clients wrote, and lacks the ACL of {} nodes ({}{}). No "
            "transaction in the log sets it. {}",
            found_.snapshot,
            unknown.size(),
            fmt::join(unknown.begin(), unknown.begin() + static_cast<long>(named_count), ", "),
            named_count < unknown.size() ? ", ..." : "",
            advice()
        )};
    }

    outcome check_log_end() {
        constexpr std::string_view ways_out =
            "Name the dataLogDir of that server (see its zoo.cfg) after its dataDir. If there is "
            "no such log, because the snapshot was exported or came from another server, add "
            "--snapshot-only";
        const zxid needed = newest_known();
        if (found_.state->is_exported() && needed <= found_.snapshot_at) {
            return {};
        }
        if (log_end_ <= zxid{} && (needed > zxid{} || found_.snapshot_at > zxid{})) {
            return unexpected{fmt::format(
                "there is no transaction log in {}, so all changes after {} would be lost. {}",
                fmt::join(files_.folders, " or "),
                found_.snapshot,
                ways_out
            )};
        }
        if (log_end_ < needed) {
            return unexpected{fmt::format(
                "the transaction log in {} ends at zxid 0x{:x}, but the snapshots there reach zxid "
                "0x{:x}: the newest part of the log is missing. {}",
                fmt::join(files_.folders, " or "),
                log_end_.value,
                needed.value,
                ways_out
            )};
        }
        return {};
    }

    /// The newest transaction that any snapshot knows of, by its name or by what it holds.
    [[nodiscard]] zxid newest_known() const {
        zxid newest = found_.state->newest_effect();
        for (const named_file& each : files_.snapshots) {
            // A new leader may take a snapshot before the first transaction of its epoch.
            newest = each.at.counter() == 0 ? newest : std::max(newest, each.at);
        }
        return newest;
    }

    /// Counters tell of gaps within an epoch only.
    void note_unknown_end_of_epoch() {
        if (end_of_epoch_ > zxid{} && !found_.is_digest_proved) {
            found_.notes.push_back(fmt::format(
                "the logs do not show whether zxid 0x{:x} was the last one of its epoch. If a log "
                "file was deleted, its transactions are missing",
                end_of_epoch_.value
            ));
        }
    }

    [[nodiscard]] std::string_view obstacle_to_comparison() const {
        if (!digest_ || digest_->at == zxid{}) {
            return "the files have none, as before version 3.6 or with digest.enabled=false";
        }
        if (digest_->sum.version != known_digest_version) {
            return "its version is unknown";
        }
        return digest_->at != found_.state->last() ? "the files have none for the last zxid" : "";
    }

    void compare_digest() {
        if (const std::string_view why = obstacle_to_comparison(); !why.empty()) {
            found_.notes.push_back(
                fmt::format("the tree was not compared with ZooKeeper's digest, because {}", why)
            );
            return;
        }
        found_.is_digest_proved = found_.state->zookeeper_digest() == digest_->sum.value;
        if (!found_.is_digest_proved && log_ == zookeeper_log_use::required) {
            found_.notes.push_back(fmt::format(
                "the digest of the tree differs from the one that ZooKeeper recorded for zxid "
                "0x{:x}: its servers may have diverged. Compare with an import from another server",
                digest_->at.value
            ));
        } else if (!found_.is_digest_proved) {
            found_.notes.emplace_back(
                "the digest of the tree differs from the one in the snapshot. Without the "
                "transaction log, that is expected if clients wrote while the snapshot was taken"
            );
        }
    }

    /// What the log would have completed.
    void note_partial_changes() {
        const zxid newest = found_.state->newest_effect();
        const bool is_partial = log_ == zookeeper_log_use::ignored && !found_.is_digest_proved &&
                                found_.snapshot_at > zxid{} && newest > found_.snapshot_at;
        if (is_partial) {
            found_.notes.push_back(fmt::format(
                "{} was taken while clients wrote: it may lack some of the changes between zxid "
                "0x{:x} and 0x{:x}, because the transaction log was not read",
                found_.snapshot,
                found_.snapshot_at.value,
                newest.value
            ));
        }
    }

    /// For what a server lacks, and others may have.
    [[nodiscard]] std::string advice() const {
        if (!found_.snapshot.empty()) {
            return "Import the directory of another server of that ensemble";
        }
        return fmt::format(
            "Name the dataDir that holds its snapshots, or import the directory of another server "
            "of that ensemble{}{}",
            found_.notes.empty() ? "" : "; ",
            fmt::join(found_.notes, "; ")
        );
    }

    zookeeper_listing files_;
    zookeeper_log_use log_;
    zookeeper_import found_;
    zxid log_end_; ///< the highest zxid in the logs that were read
    bool has_log_before_ = false;
    zxid end_of_epoch_; ///< perhaps: the log begins in the epoch after it
    std::optional<zookeeper_digest_point> digest_;
};

} // namespace

result<zookeeper_import, std::string> read_zookeeper_directories(
    const std::string& data_directory, const std::string& log_directory, zookeeper_log_use log
) {
    std::error_code failed;
    if (!std::filesystem::is_regular_file(data_directory, failed)) {
        return directory_reader{list_zookeeper_files(data_directory, log_directory), log}.read();
    }
    return directory_reader{
        list_one_snapshot(data_directory, log_directory),
        log_directory.empty() ? zookeeper_log_use::ignored : log}
        .read();
}

} // namespace conclave::maintenance
