/// Messages between servers about leases.
#pragma once

#include <conclave/types.hpp>

#include <variant>
#include <vector>

namespace conclave::etcd {

/// A client of the sender asks about a lease: to renew it, or how long it lives.
struct lease_question {
    std::uint64_t number{}; ///< of the sender
    std::int64_t lease{};
    bool renews{};

    static void fields(auto& archive, auto& record) {
        archive(record.number, record.lease, record.renews);
    }

    friend bool operator==(const lease_question&, const lease_question&) = default;
};

/// To the leader of that epoch, which alone knows when leases expire.
struct lease_questions_message {
    static constexpr std::uint8_t type_number = 72;

    epoch in;
    std::vector<lease_question> questions;

    static void fields(auto& archive, auto& record) { archive(record.in, record.questions); }

    friend bool
    operator==(const lease_questions_message&, const lease_questions_message&) = default;
};

struct lease_answer {
    std::uint64_t number{};
    std::int64_t ttl{};       ///< as granted, in seconds; 0: there is no such lease
    std::int64_t remaining{}; ///< seconds

    static void fields(auto& archive, auto& record) {
        archive(record.number, record.ttl, record.remaining);
    }

    friend bool operator==(const lease_answer&, const lease_answer&) = default;
};

struct lease_answers_message {
    static constexpr std::uint8_t type_number = 73;

    epoch in;
    zxid at; ///< the leader had applied the history up to here
    std::vector<lease_answer> answers;

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.at, record.answers);
    }

    friend bool operator==(const lease_answers_message&, const lease_answers_message&) = default;
};

using lease_message = std::variant<lease_questions_message, lease_answers_message>;

} // namespace conclave::etcd
