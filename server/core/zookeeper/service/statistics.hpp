/// Keeps figures, samples and audit events about requests. It decides nothing.
#pragma once

#include "server/core/zookeeper/service/observations.hpp"
#include "server/core/zookeeper/service/service_context.hpp"
#include "server/core/zookeeper/service/write_notes.hpp"
#include "server/core/zookeeper/sessions/session_table.hpp"

namespace conclave::zookeeper {

/// Owner: the service; core thread only.
class request_statistics : private service_context {
public:
    explicit request_statistics(const service_context& shared) : service_context(shared) {}

    void sample(connection& by, bytes_view path, bool is_change);
    void sample_write(
        server_id origin, const replica::own_write* own, session_id session, bytes_view path
    );
    void note_applied(const replica::own_write& request, const unfinished_entry& applied);
    void note_read(
        const connection& from,
        const request_header& header,
        bytes_view body,
        turn at,
        std::size_t reply_size
    );
    void note_handed_over();
    void note_session_end(const transaction& what, zxid at, const session::session_table& sessions);
    void audit_ephemeral(bytes_view path);
    void audit(const replica::own_write& request, const write_result& outcome);
    void audit_login(const connection& by, bool succeeded);
    void
    note_reply(connection& to, const request_header& header, time_point arrived, std::size_t size);

    [[nodiscard]] observations& observed() { return observations_; }

    [[nodiscard]] const observations& observed() const { return observations_; }

private:
    /// A reply that has not been handed to the network.
    struct written_reply {
        time_point at{};
        std::uint64_t slow_number = 0; ///< if it is that of a slow request
    };

    observations observations_{settings_.slow_request_threshold, host_.tenant().log_field};
    std::vector<written_reply> unsent_replies_;
};

} // namespace conclave::zookeeper
