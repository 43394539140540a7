/// Messages between servers about the sessions that are alive, and where (zab 4.4).
#pragma once

#include <conclave/types.hpp>

#include <variant>
#include <vector>

namespace conclave::zookeeper {

struct touched_session {
    session_id id;
    std::int32_t timeout_ms{}; ///< as its client has negotiated it last

    static void fields(auto& archive, auto& record) { archive(record.id, record.timeout_ms); }

    friend bool operator==(const touched_session&, const touched_session&) = default;
};

/// Sessions that have shown life at the sender since its last message of this kind. A new leader
/// hears by it which timeouts were negotiated while another one led (zab 4.4.3).
struct touch_message {
    static constexpr std::uint8_t type_number = 65;

    std::vector<touched_session> sessions;

    static void fields(auto& archive, auto& record) { archive(record.sessions); }

    friend bool operator==(const touch_message&, const touch_message&) = default;
};

/// A client has come to the sender with this session: does it live?
struct revalidate_message {
    static constexpr std::uint8_t type_number = 66;

    epoch in;
    session_id session;
    std::uint64_t connection{}; ///< of the sender
    std::int32_t timeout_ms{};

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.session, record.connection, record.timeout_ms);
    }

    friend bool operator==(const revalidate_message&, const revalidate_message&) = default;
};

/// If valid, the session belongs to that connection from now on. To the leader, not valid: the
/// sender has no such connection any more, so the session belongs to where it was before.
struct revalidate_answer {
    static constexpr std::uint8_t type_number = 67;

    epoch in; ///< a later leader does not know what an earlier one has answered
    session_id session;
    std::uint64_t connection{};
    bool is_valid{};
    zxid newest; ///< of the leader's history: what other servers did for the session is not behind
                 ///< it

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.session, record.connection, record.is_valid, record.newest);
    }

    friend bool operator==(const revalidate_answer&, const revalidate_answer&) = default;
};

/// To the leader: an operator at the sender wants the session to end.
struct end_session_message {
    static constexpr std::uint8_t type_number = 86;

    session_id session;

    static void fields(auto& archive, auto& record) { archive(record.session); }

    friend bool operator==(const end_session_message&, const end_session_message&) = default;
};

using session_message =
    std::variant<touch_message, revalidate_message, revalidate_answer, end_session_message>;

} // namespace conclave::zookeeper
