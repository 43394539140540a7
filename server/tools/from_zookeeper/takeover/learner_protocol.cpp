#include "server/tools/from_zookeeper/takeover/learner_protocol.hpp"

#include "server/tools/from_zookeeper/import/zookeeper_transaction.hpp"

#include <fmt/format.h>

#include <utility>

namespace conclave::takeover {

namespace {

enum class packet_type : std::int32_t {
    proposal = 2,
    ack = 3,
    commit = 4,
    ping = 5,
    revalidate = 6,
    inform = 8,
    commit_and_activate = 9,
    new_leader = 10,
    up_to_date = 12,
    diff = 13,
    truncate = 14,
    snapshot = 15,
    observer_info = 16,
    leader_info = 17,
    ack_epoch = 18,
    inform_and_activate = 19,
};

constexpr std::int32_t learner_version = 0x10000;
constexpr std::int32_t null_length = -1;

struct packet {
    packet_type type{};
    zxid at;
    bytes data;
};

bytes make_packet(packet_type type, zxid at, const auto&... data_fields) {
    bytes data;
    jute::writer{data}(data_fields...);
    bytes whole;
    jute::writer{whole}(static_cast<std::int32_t>(type), at, data, null_length);
    return whole;
}

/// One connection to a leader, from the first packet to the last.
class conversation {
public:
    conversation(maintenance::archive_reader& in, learner_port& port) : in_(in), port_(port) {}

    learner_end run(std::int64_t observer_id, std::optional<copy_position> copy) {
        constexpr std::int64_t configuration_version = 0;
        port_.send(make_packet(
            packet_type::observer_info, {}, observer_id, learner_version, configuration_version
        ));
        const packet greeting = read();
        if (!in_.ok() || greeting.type != packet_type::leader_info) {
            reject(greeting);
            return learner_end::not_greeted;
        }
        received_.of_leader = greeting.at.in_epoch();
        if (copy && received_.of_leader < copy->followed) {
            return learner_end::older_epoch;
        }
        // Zxid -1 forces a snapshot. With epoch -1 the answer does not count for an election.
        port_.send(make_packet(packet_type::ack_epoch, copy ? copy->last : zxid{-1}, -1));
        const packet method = read();
        const bool is_behind =
            method.type == packet_type::snapshot && copy && method.at < copy->last;
        if (in_.ok() && (method.type == packet_type::truncate || is_behind)) {
            const bool is_its_own = copy && copy->last.in_epoch() == received_.of_leader;
            return is_its_own ? learner_end::behind : learner_end::truncated;
        }
        if (in_.ok() && method.type == packet_type::diff && copy && copy->was_ahead) {
            return learner_end::needs_snapshot;
        }
        if (method.type == packet_type::snapshot) {
            read_snapshot(method.at);
        } else if (method.type != packet_type::diff || !copy) {
            reject(method);
        }
        for (packet next = read(); in_.ok(); next = read()) {
            handle(std::move(next));
        }
        return learner_end::input_failed;
    }

private:
    packet read() {
        packet next;
        next.type = static_cast<packet_type>(in_.number<std::int32_t>());
        next.at = zxid{in_.number<std::int64_t>()};
        const auto size = static_cast<std::size_t>(std::max(0, in_.number<std::int32_t>()));
        if (size > backlog_size_max) {
            in_.fail("the answer is not in the protocol between ZooKeeper's servers");
        }
        next.data = in_.take(size);
        for (auto count = in_.number<std::int32_t>(); in_.ok() && count > 0; --count) {
            static_cast<void>(in_.buffer()); // scheme and id of a client: not needed here
            static_cast<void>(in_.buffer());
        }
        return next;
    }

    void reject(const packet& what) {
        in_.fail(fmt::format("unexpected packet of type {}", static_cast<int>(what.type)));
    }

    void read_snapshot(zxid at) {
        received_.snapshot_at = at;
        port_.read_snapshot(in_);
        if (in_.text() != "BenWasHere") {
            in_.fail("the snapshot does not end with its signature");
        }
    }

    void handle(packet next) {
        switch (next.type) {
        case packet_type::proposal: // an observer gets the commit right after it
            proposal_ = std::move(next);
            return;
        case packet_type::commit:
        case packet_type::commit_and_activate:
            if (!proposal_ || proposal_->at != next.at) {
                return reject(next);
            }
            return commit(std::move(std::exchange(proposal_, std::nullopt)->data));
        case packet_type::inform:
            return commit(std::move(next.data));
        case packet_type::inform_and_activate:
            return reconfigure(next);
        case packet_type::new_leader:
            received_.members = std::move(next.data);
            return port_.send(make_packet(packet_type::ack, next.at));
        case packet_type::up_to_date:
            if (std::exchange(is_caught_up_, true)) {
                return reject(next);
            }
            port_.send(make_packet(packet_type::ack, zxid{received_.of_leader, 0}));
            return port_.on_caught_up(std::exchange(received_, {}));
        case packet_type::ping:
            port_.send(make_packet(packet_type::ping, next.at));
            return is_caught_up_ ? port_.on_ping(next.at) : void();
        case packet_type::revalidate:
            return is_caught_up_ ? port_.on_echo() : reject(next);
        default:
            return reject(next);
        }
    }

    /// A leader that has not reached its quorum yet also sends transactions that may be discarded.
    void commit(bytes transaction) {
        if (!maintenance::decode_zookeeper_transaction(transaction)) {
            return in_.fail("a transaction is shorter than its header");
        }
        if (is_caught_up_) {
            return port_.on_committed(std::move(transaction));
        }
        held_size_ += sizeof(bytes) + transaction.size();
        if (held_size_ > backlog_size_max) {
            return in_.fail("too many transactions to catch up with; begin again with --fresh");
        }
        received_.transactions.push_back(std::move(transaction));
    }

    void reconfigure(const packet& what) {
        jute::reader data{what.data};
        std::int64_t next_leader = 0;
        data(next_leader);
        const bytes_view transaction = data.rest();
        maintenance::zookeeper_transaction header;
        bytes_view path;
        bytes_view members;
        data(header, path, members);
        if (!data.ok()) {
            return reject(what);
        }
        commit(bytes{transaction});
        if (is_caught_up_) {
            port_.on_reconfigured(members);
        } else {
            received_.members = members;
        }
    }

    maintenance::archive_reader& in_;
    learner_port& port_;
    catch_up received_;
    std::size_t held_size_ = 0;
    std::optional<packet> proposal_;
    bool is_caught_up_ = false;
};

} // namespace

learner_end follow_leader(
    maintenance::archive_reader& in,
    learner_port& port,
    std::int64_t observer_id,
    std::optional<copy_position> copy
) {
    return conversation{in, port}.run(observer_id, copy);
}

/// It asks whether session 0 is valid, which never exists.
bytes echo_request() {
    return make_packet(packet_type::revalidate, zxid{-1}, session_id{0}, std::int32_t{0});
}

} // namespace conclave::takeover
