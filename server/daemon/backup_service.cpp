#include "server/daemon/backup_service.hpp"

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/replica/history_row.hpp"
#include "server/daemon/tenant_backup.hpp"
#include "server/disk/archive/history_archive_writer.hpp"
#include "server/disk/archive/zookeeper_export.hpp"
#include "server/disk/log/history_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

namespace {

using opening = result<admin::opened_backup, bytes>;

class transfer_source final : public admin::backup_source {
public:
    explicit transfer_source(std::shared_ptr<transfer> from) : from_(std::move(from)) {}

    result<bool, bytes> next(bytes& out) override {
        const auto more = from_->next(out);
        if (!more) {
            return unexpected{bytes{more.error().text}};
        }
        if (!*more) {
            log(log_level::info,
                "backup read paused_ms={}",
                std::chrono::ceil<std::chrono::milliseconds>(from_->pauses()).count());
        }
        return *more;
    }

private:
    std::shared_ptr<transfer> from_;
};

std::shared_ptr<admin::backup_source> begin_backup(state_store& state, transfer::encoder source) {
    return std::make_shared<transfer_source>(
        state.begin_transfer(std::move(source), transfer::receiver::backup)
    );
}

struct zookeeper_source {
    explicit zookeeper_source(std::unique_ptr<store::checkpoint_view> of) : view(std::move(of)) {}

    result<bool, store::store_error> next(bytes& out) {
        const result<bool, bytes> more = writing.next(out);
        if (!more) {
            return unexpected{store::store_error{store::store_errc::io, more.error()}};
        }
        return *more;
    }

    std::unique_ptr<store::checkpoint_view> view;
    archive::zookeeper_export writing{view->tables()};
};

class log_source {
public:
    log_source(txnlog::history_reader reader, const admin::log_range& which)
        : reader_(std::move(reader))
        , at_(which.behind)
        , last_(which.last)
        , content_(
              which.has_tenants ? archive::history_content::changes_of_tenants
              : which.has_keys  ? archive::history_content::changes_of_keys
                                : archive::history_content::changes_of_znodes
          ) {}

    result<bool, store::store_error> next(bytes& out) {
        if (is_complete_) {
            return false;
        }
        if (!writer_) {
            writer_.emplace(out, at_, content_);
        }
        if (at_ < last_) {
            return read_more(out);
        }
        writer_->end(out, last_);
        is_complete_ = true;
        return true;
    }

private:
    result<bool, store::store_error> read_more(bytes& out) {
        constexpr std::size_t part_size = std::size_t{1} << 20;
        const auto read = reader_.read(at_, part_size, [&](const txnlog::record& entry) {
            if (entry.id <= last_) {
                writer_->add(out, entry.payload);
                at_ = entry.id;
                is_moved_ = true;
            }
        });
        if (!read) {
            return unexpected{store::store_error{store::store_errc::io, read.error().text}};
        }
        if (!std::exchange(is_moved_, false)) {
            return unexpected{store::store_error{
                store::store_errc::io,
                fmt::format(
                    "the log contains no transactions between zxid 0x{:x} and 0x{:x}",
                    at_.value,
                    last_.value
                )}};
        }
        return true;
    }

    txnlog::history_reader reader_;
    zxid at_;
    zxid last_;
    archive::history_content content_;
    std::optional<archive::history_archive_writer> writer_; ///< once it has begun
    bool is_moved_ = false;
    bool is_complete_ = false;
};

/// The place that a checkpoint is of, by its own words.
std::optional<zxid> place_in(const std::optional<bytes_view>& row) {
    const auto read = row ? replica::decode_history_row(*row) : std::nullopt;
    return read ? std::optional{read->applied.at.at} : std::nullopt;
}

opening open_conclave(state_store& state) {
    auto stream = state.checkpoint().open_snapshot({});
    if (!stream) {
        return unexpected{bytes{stream.error().text}};
    }
    const auto row = (*stream)->meta_row(replica::history_key);
    const auto at = row && *row ? place_in(bytes_view{**row}) : std::nullopt;
    if (!at) {
        return unexpected{bytes{"the zxid of the checkpoint is missing or cannot be read"}};
    }
    auto source =
        std::bind_front(&store::snapshot_stream::next, std::shared_ptr{*std::move(stream)});
    return admin::opened_backup{begin_backup(state, std::move(source)), *at};
}

/// ZooKeeper's format has no place for the keys of etcd clients.
std::int64_t count_omitted_keys(rows::table_reader& tables) {
    rows::write_buffer rows{tables};
    const std::int64_t count = kv::state{rows}.key_count();
    if (count != 0) {
        log(log_level::warning,
            "a backup in ZooKeeper's format omits the keys of etcd clients keys={}",
            count);
    }
    return count;
}

opening open_zookeeper(state_store& state) {
    auto view = state.checkpoint().open_view();
    if (!view) {
        return unexpected{bytes{view.error().text}};
    }
    const auto at = place_in((*view)->tables().get(rows::table::meta, replica::history_key));
    if (!at) {
        return unexpected{bytes{"the zxid of the checkpoint is missing or cannot be read"}};
    }
    const std::int64_t omitted_count = count_omitted_keys((*view)->tables());
    auto source = std::bind_front(
        &zookeeper_source::next, std::make_shared<zookeeper_source>(*std::move(view))
    );
    return admin::opened_backup{begin_backup(state, std::move(source)), *at, 0, omitted_count};
}

opening open_tenant(state_store& state, const bytes& name, zxid at_least) {
    auto view = state.checkpoint().open_view();
    if (!view) {
        return unexpected{bytes{view.error().text}};
    }
    auto source = std::bind_front(
        &tenant_backup::next, std::make_shared<tenant_backup>(*std::move(view), name)
    );
    return admin::opened_backup{begin_backup(state, std::move(source)), at_least};
}

/// Never insists on a quorum: a backup matters most when the other servers are lost.
class backup_barrier {
public:
    explicit backup_barrier(core::server& server) : server_(server) {}

    admin::barrier_state poll(replica::instant now) {
        using state = admin::barrier_state;
        constexpr std::chrono::seconds wait_max{15};
        if (!server_.is_serving()) {
            return state::no_quorum;
        }
        if (!token_) {
            token_ = server_.begin_barrier(now);
            deadline_ = now.monotonic + wait_max;
        }
        if (server_.is_barrier_reached(*token_)) {
            return state::reached;
        }
        if (now.monotonic < deadline_) {
            return state::waiting;
        }
        return sends_clients_away(server_.current_availability()) ? state::lagging
                                                                  : state::no_quorum;
    }

private:
    core::server& server_;
    std::optional<std::uint64_t> token_;
    replica::time_point deadline_{};
};

/// A full backup that waits for its checkpoint. Its functions run on the core thread.
class wanted_backup : public std::enable_shared_from_this<wanted_backup> {
public:
    wanted_backup(state_store& state, admin::backup_format format, zxid at_least, bytes tenant)
        : state_(state), format_(format), at_least_(at_least), tenant_(std::move(tenant)) {}

    std::optional<opening> poll(replica::instant /*now*/) {
        if (request_ == nullptr) {
            // The admin thread may drop this at any time.
            request_ = state_.await_checkpoint({at_least_, [wanted = weak_from_this()] {
                                                    if (const auto self = wanted.lock()) {
                                                        self->open();
                                                    }
                                                }});
        }
        return std::exchange(opened_, std::nullopt);
    }

private:
    void open() {
        opened_ = format_ == admin::backup_format::conclave ? open_conclave(state_)
                  : format_ == admin::backup_format::tenant
                      ? open_tenant(state_, tenant_, at_least_)
                      : open_zookeeper(state_);
        if (*opened_) {
            (*opened_)->size_bytes = static_cast<std::int64_t>(state_.size());
        }
    }

    state_store& state_;
    admin::backup_format format_;
    zxid at_least_;
    bytes tenant_;
    std::shared_ptr<reader_request> request_;
    std::optional<opening> opened_;
};

result<std::shared_ptr<admin::backup_source>, bytes>
open_log(storage& disk, const admin::log_range& which) {
    auto reader = txnlog::history_reader::open(
        disk.files(), disk.log_path(), which.behind, disk.log_thread().durable_sequence()
    );
    if (!reader) {
        return unexpected{bytes{fmt::format(
            "the log does not reach back to zxid 0x{:x} ({}): take a full backup",
            which.behind.value,
            reader.error().text
        )}};
    }
    auto source =
        std::bind_front(&log_source::next, std::make_shared<log_source>(*std::move(reader), which));
    return std::shared_ptr<admin::backup_source>{
        std::make_shared<transfer_source>(std::make_shared<transfer>(
            std::move(source), transfer::receiver::backup, disk.log_activity()
        ))};
}

} // namespace

admin::backup_port make_backup_port(storage& disk, core::server& server, last_backup& last) {
    return {
        [&server] {
            return std::bind_front(&backup_barrier::poll, std::make_shared<backup_barrier>(server));
        },
        [&disk](admin::backup_format format, zxid at_least, bytes tenant) {
            return std::bind_front(
                &wanted_backup::poll,
                std::make_shared<wanted_backup>(disk.state(), format, at_least, std::move(tenant))
            );
        },
        [&disk](const admin::log_range& which) { return open_log(disk, which); },
        std::bind_front(&last_backup::record, &last)};
}

} // namespace conclave
