/// One server with its network and its disk, which measures each batch of the core.
#pragma once

#include "server/core/server.hpp"
#include "test/search/scenario.hpp"
#include "test/support/memory_tables.hpp"

#include <array>
#include <deque>
#include <map>
#include <set>

namespace conclave::search {

enum class phase : std::size_t { state, watches, action, departure, replay };
inline constexpr std::array phase_names =
    std::to_array<std::string_view>({"state", "watches", "action", "departure", "replay"});

struct cost {
    std::uint64_t stretch = 0; ///< units of work in the longest batch
    std::size_t heap = 0;      ///< bytes, without those that are allowed for what clients keep open
};

using costs = std::array<cost, phase_names.size()>;

/// A scenario is cut short once it has taken much work.
class stage {
public:
    /// `found` must outlive this.
    stage(trouble meanwhile, costs& found);

    /// Ends the work of the phase before. The trouble begins with the action.
    void begin(phase next);

    /// Runs batches until the server waits.
    void settle();

    void pass_time(std::chrono::seconds duration);

    /// Closes all connections, or starts the server again after its crash.
    void finish();

    /// The heap may have so many more bytes, which a limit in docs/etcd.md covers.
    void allow_heap(std::size_t size) { allowed_size_ += size; }

    /// Records the batch so far. For a batch that does not end.
    void note_costs();

    /// A connection with a new session.
    [[nodiscard]] zookeeper::connection_id open_session();
    void send(zookeeper::connection_id from, bytes_view frame);

    kv::call_id call(std::uint32_t connection, kv::method what, bytes request);
    void send(kv::call_id on, bytes message);

    [[nodiscard]] std::int64_t revision() const { return server_->etcd().keys().revision(); }

private:
    /// The tables are on disk, so their changes are neither work nor heap of the core.
    struct disk_tables final : rows::table_reader {
        using visitor = function_ref<bool(bytes_view, bytes_view)>;

        [[nodiscard]] std::optional<bytes_view> get(rows::table in, bytes_view key) const override {
            return stored.get(in, key);
        }

        void scan(rows::table in, bytes_view prefix, visitor visit) const override {
            stored.scan(in, prefix, visit);
        }

        void scan_from(rows::table in, bytes_view prefix, bytes_view from, visitor visit)
            const override {
            stored.scan_from(in, prefix, from, visit);
        }

        void refresh() override;

        test::memory_tables stored;
    };

    struct unread_frames {
        bytes all;
        std::size_t offset = 0;
    };

    struct unread_call {
        kv::call_id id;
        std::optional<kv::method> what; ///< nothing: a message of a stream
        bytes content;
    };

    void start();
    [[nodiscard]] bool run_batch();
    [[nodiscard]] bool give_frames();
    [[nodiscard]] bool give_calls();
    [[nodiscard]] bool give_ends();
    void take_outputs();
    [[nodiscard]] bool has(trouble which) const;

    const trouble trouble_;
    costs& found_;
    phase phase_ = phase::state;
    std::uint64_t work_before_ = 0; ///< this batch
    bool has_crashed_ = false;

    disk_tables tables_;
    std::vector<zab::log_record> log_;
    std::unique_ptr<core::server> server_;
    replica::instant now_{std::chrono::hours{1}, 1'700'000'000'000};
    std::vector<std::function<void()>>
        reports_; ///< of the network and the disk, for the next batch

    std::set<zookeeper::connection_id> sessions_;
    std::map<zookeeper::connection_id, unread_frames> frames_;
    std::set<kv::call_id> calls_; ///< that have begun and not ended
    std::map<std::uint32_t, std::deque<unread_call>> unread_calls_;
    std::uint32_t stream_count_ = 0;
    std::size_t allowed_size_ = 0;
    std::size_t priced_size_ = 0; ///< see `cost::heap`
};

/// The play of a scenario for each protocol.
void play_znodes(const scenario& what, stage& on);
void play_keys(const scenario& what, stage& on);

/// Lowers a count, so that items of that size take at most `total_size` together.
[[nodiscard]] inline std::size_t fit(std::size_t count, std::size_t size, std::size_t total_size) {
    return std::clamp<std::size_t>(total_size / size, 1, count);
}

} // namespace conclave::search
