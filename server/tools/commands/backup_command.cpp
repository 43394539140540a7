#include "server/tools/commands/backup_command.hpp"

#include "server/tools/maintenance/backup_directory.hpp"
#include "server/tools/maintenance/backup_retention.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/tenant_copy.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/output.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <chrono>
#include <optional>

namespace conclave {

namespace {

using maintenance::backup_directory;
using maintenance::octet_sink;
using maintenance::progress;
using answer = result<std::string, std::string>;

constexpr unsigned status_ok = 200;
constexpr unsigned status_gone = 410;

std::int64_t now_ms() {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
}

/// The time in milliseconds. It ends the names of files, so that each backup has its own file and a
/// listing shows them in order.
std::string stamp() {
    return fmt::format("{}", now_ms());
}

/// A file that was fetched, or what the server answered instead.
struct fetched {
    std::string file;
    std::int64_t size = 0;
    download_outcome outcome;
};

result<fetched, std::string> fetch(
    backup_directory& into, admin_client& from, const std::string& target, const std::string& file
) {
    fetched got;
    got.file = file;
    const auto size = into.write_new(file, [&](octet_sink sink) -> result<void, std::string> {
        progress& seen = progress::current();
        seen.begin("waiting for the server");
        const auto count_and_write = [&](bytes_view part) {
            if (seen.done() == 0) {
                seen.begin("receiving");
            }
            seen.count_only(static_cast<std::int64_t>(part.size()));
            return sink(part);
        };
        const auto done = from.download(target, count_and_write);
        seen.stop_if_interrupted();
        if (!done) {
            return unexpected{done.error()};
        }
        got.outcome = *done;
        if (done->status != status_ok) {
            return unexpected{fmt::format(
                "the server rejected the request (status {}): {}", done->status, done->problem
            )};
        }
        return {};
    });
    if (!size && got.outcome.status != status_gone) {
        return unexpected{size.error()};
    }
    if (got.outcome.lacks_leader) {
        fmt::print(
            stderr,
            "the server has no leader, so this backup may lack newer writes. If the other servers "
            "have a leader, back up one of them\n"
        );
    }
    got.size = size ? *size : 0;
    return got;
}

/// Called only after a new snapshot was verified, so that a good backup remains even if all earlier
/// files are corrupt.
answer delete_expired(backup_directory& in, std::size_t kept_count) {
    const std::vector<std::size_t> expired = expired_series(in.manifest(), kept_count);
    if (expired.empty()) {
        return std::string{};
    }
    if (const auto removed = in.remove_series(expired); !removed) {
        return unexpected{"the backup is complete, but old ones remain: " + removed.error()};
    }
    return fmt::format("deleted {} old snapshots with their transactions\n", expired.size());
}

/// The snapshot is that of a cluster whose only data is the tenant.
result<fetched, std::string>
fetch_tenant(backup_directory& into, admin_client& from, const std::string& tenant) {
    auto got = fetch(into, from, "/v1/backup/tenant?tenant=" + tenant, "snapshot-" + stamp());
    if (!got) {
        return got;
    }
    const auto size = into.rewrite_new(got->file, maintenance::convert_tenant_stream);
    if (!size) {
        return unexpected{size.error()};
    }
    got->size = *size;
    return got;
}

answer take_snapshot(backup_directory& into, admin_client& from, const backup_order& order) {
    const std::size_t kept_count = order.kept_count;
    const auto got = order.tenant.empty() ? fetch(into, from, "/v1/backup", "snapshot-" + stamp())
                                          : fetch_tenant(into, from, order.tenant);
    if (!got) {
        return unexpected{got.error()};
    }
    const auto added = into.add_snapshot(got->file, got->size);
    if (!added) {
        return unexpected{added.error()};
    }
    from.confirm_backup();
    // The data of a server without a leader may be older than an earlier backup.
    const bool deletes = kept_count > 0 && !from.lacks_leader();
    answer deleted = deletes ? delete_expired(into, kept_count) : answer{std::string{}};
    if (!deleted) {
        return deleted;
    }
    return fmt::format(
        "snapshot {}: {} as of zxid {}, {}, {} bytes, digest {} verified\n{}",
        added->file,
        maintenance::count_text(added->node_count, added->key_count),
        to_string(added->at.at),
        maintenance::iso_time(added->time_ms),
        added->size_bytes,
        added->digest,
        *deleted
    );
}

/// Takes the transactions since the last backup.
/// @return nothing if the server cannot send them; `obstacle` then has its reason
result<std::optional<std::string>, std::string>
take_increment(backup_directory& into, admin_client& from, std::string& obstacle) {
    const zxid end = into.manifest().series.back().end().at;
    const std::string target = "/v1/backup/log?from=" + to_string(end);
    auto got = fetch(into, from, target, "log-" + stamp());
    if (!got && from.was_aborted()) {
        // The server may have purged its log during the transfer. A new request gets that answer.
        got = fetch(into, from, target, "log-" + stamp());
    }
    if (!got) {
        return unexpected{got.error()};
    }
    if (got->outcome.status == status_gone) {
        obstacle = got->outcome.problem;
        return std::optional<std::string>{};
    }
    if (got->outcome.cluster != into.manifest().cluster) {
        return unexpected{fmt::format(
            "{} holds backups of another ensemble: use another directory for the backups of this "
            "server",
            into.path().string()
        )};
    }
    const auto added = into.add_log(got->file, got->size);
    if (!added) {
        return unexpected{added.error()};
    }
    from.confirm_backup();
    if (added->transaction_count == 0) {
        return std::optional{fmt::format("nothing new after zxid {}\n", to_string(end))};
    }
    return std::optional{fmt::format(
        "log {}: {} transactions after zxid {} up to {}, {}, {} bytes, verified\n",
        added->file,
        added->transaction_count,
        to_string(added->behind),
        to_string(added->last.at),
        maintenance::iso_time(added->time_ms),
        added->size_bytes
    )};
}

bool needs_snapshot(const maintenance::backup_manifest& in, std::size_t kept_count) {
    return kept_count > 0 &&
           (is_snapshot_due(in, now_ms()) || !expired_series(in, kept_count).empty());
}

} // namespace

result<std::string, std::string> take_backup(const backup_order& order) {
    auto opened = backup_directory::open(order.into, backup_directory::purpose::writing);
    if (!opened) {
        return unexpected{opened.error()};
    }
    admin_client from{order.from};
    std::string told;
    const bool may_continue =
        !opened->manifest().series.empty() && !order.is_whole && order.tenant.empty();
    if (const std::string lost = may_continue ? opened->find_lost_file() : ""; !lost.empty()) {
        fmt::print(
            stderr,
            "{} is missing or has another size, so later transactions could not be restored: this "
            "backup takes a new snapshot\n",
            (opened->path() / lost).string()
        );
    } else if (may_continue) {
        std::string obstacle;
        auto increment = take_increment(*opened, from, obstacle);
        if (!increment) {
            return unexpected{increment.error()};
        }
        if (*increment &&
            (from.lacks_leader() || !needs_snapshot(opened->manifest(), order.kept_count))) {
            return **increment;
        }
        told = increment->value_or(
            "the server's log does not reach back to the last backup: a new snapshot is needed\n"
        );
        if (!obstacle.empty()) {
            fmt::print(
                stderr,
                "taking a full snapshot, because the server says: {}\n",
                text::without_controls(obstacle)
            );
        }
    }
    const answer snapshot = take_snapshot(*opened, from, order);
    return snapshot ? answer{told + *snapshot} : snapshot;
}

void warn_of_unlisted_files(const std::filesystem::path& backup) {
    const auto opened = backup_directory::open(backup, backup_directory::purpose::reading);
    if (const std::string text = opened ? opened->describe_unlisted_files() : ""; !text.empty()) {
        fmt::print(stderr, "{}\n", text);
    }
}

} // namespace conclave
