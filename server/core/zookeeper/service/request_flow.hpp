/// Carries out the requests of each connection in their order, at once or in its turns.
#pragma once

#include "server/core/zookeeper/service/listing_cache.hpp"
#include "server/core/zookeeper/service/long_reads.hpp"
#include "server/core/zookeeper/service/service_context.hpp"
#include "server/core/zookeeper/service/write_notes.hpp"

#include <map>

namespace conclave::zookeeper {

class watch_events;
class request_statistics;
class logins;
class session_keeper;
class budget_delays;

/// Owner: the service; core thread only.
class request_flow : private service_context {
public:
    request_flow(
        const service_context& shared,
        watch_events& events,
        request_statistics& statistics,
        logins& identities,
        session_keeper& keeper,
        budget_delays& delays
    )
        : service_context(shared)
        , events_(events)
        , statistics_(statistics)
        , logins_(identities)
        , keeper_(keeper)
        , delays_(delays) {}

    void on_request(connection& from, bytes_view frame, time_point arrived);
    void take_request(
        connection& from, const request_header& header, bytes_view frame, time_point arrived
    );
    std::uint64_t submit(connection& from, opcode type, bytes_view body, turn at);
    void answer_sync(std::uint64_t token, connection_id of);
    void enqueue(connection& of, waiting_request request, turn at);
    waiting_request pop(connection& of);
    void answer(connection& to, const request_header& header, turn at, const reply_header& reply);
    void answer_in_turn(connection& to, const request_header& header, turn at, bytes reply);
    void drain(connection& of);
    void drop_waiting(connection& of, std::size_t kept);
    void go_on(connection_id with, instant now);
    void continue_stalled();
    void complete(const replica::own_write& request, const unfinished_entry& applied);
    void on_members_changed(replica::own_write& own);
    void close_after_accepted_writes(connection& which);
    [[nodiscard]] bool wants_frame(connection_id from, bytes_view frame) const;
    [[nodiscard]] bool can_take(const connection& from, bytes_view frame) const;
    void spend(connection& by, std::size_t steps, opcode type, bytes_view body);
    void take_turn(connection& of);
    void end_long_read(connection& of);
    [[nodiscard]] bool finish_reads_before(const replica::own_write* own);
    [[nodiscard]] std::size_t correct_long_reads(event_type type, bytes_view path);

    [[nodiscard]] std::int64_t waiting_count() const { return waiting_count_; }

    [[nodiscard]] std::size_t count_warm(connection& from, std::span<const bytes_view> frames);

private:
    [[nodiscard]] bool must_yield(const connection& holder) const;
    void defer(connection& of, const request_header& header, bytes_view frame, turn at);
    void perform(connection& from, const request_header& header, bytes_view body, turn at);
    void answer_read(connection& from, const request_header& header, bytes_view body, turn at);
    [[nodiscard]] read_context context_for(connection& reader);
    void reply_to_read(
        connection& from, const request_header& header, bytes_view body, turn at, long_read* found
    );
    void submit_write(connection& from, const request_header& header, bytes_view body, turn at);
    [[nodiscard]] replica::verdict admit_write(opcode type, bytes_view body) const;
    void submit_sync(connection& from, const request_header& header, bytes_view body, turn at);
    void answer_waiting(connection& to, std::uint64_t sequence, bytes reply);
    [[nodiscard]] bool may_perform_first(connection& of);
    [[nodiscard]] bool may_read_now(opcode type, bytes_view body) const;
    [[nodiscard]] std::size_t allowance_of(const connection& which) const;
    [[nodiscard]] bool work_on(connection& of, long_read& read, opcode type, bytes_view body);
    void continue_read(connection& of);

    watch_events& events_;
    request_statistics& statistics_;
    logins& logins_;
    session_keeper& keeper_;
    budget_delays& delays_;
    std::int64_t waiting_count_ = 0;     ///< requests that are not answered yet
    std::size_t waiting_size_ = 0;       ///< of their frames, and of their replies
    std::vector<connection_id> stalled_; ///< the write whose turn it is waits for room in the log
    std::map<connection_id, std::unique_ptr<long_read>> long_reads_;
    listing_cache listings_;
    connection_id holder_; ///< the entries of this service wait for its long read; 0: none
    const connection* borrower_ = nullptr; ///< works with the steps of the entry that waits for it
    std::size_t lent_step_count_ = 0;      ///< by that entry
};

} // namespace conclave::zookeeper
