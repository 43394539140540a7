/// The leader makes transactions of the writes of ZooKeeper clients (zab 4.5).
#include "server/core/zookeeper/service/proposer.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/statistics.hpp"

#include <conclave/log_line.hpp>

#include <utility>

namespace conclave::zookeeper {

bool proposer::prepare(const replica::write_request& asked) {
    if (now_.monotonic >= reap_due_ && host_.may_propose()) {
        reap_if_due(); // under a flood of long writes, a tick may never fall between two
    }
    if (!changes_members(asked.request)) {
        std::size_t& steps = turns_.preparing_steps();
        const std::size_t granted = steps;
        std::optional<prepared_write> prepared = prepare_transaction(asked);
        rows::spend(steps, preparation_.take_extra_steps());
        if (profile_.count(1 + granted - steps)) {
            const bytes_view path = path_of_request(type_of(asked.request), asked.body);
            statistics_.sample_write(asked.from.server, asked.own, asked.request.session, path);
        }
        if (!prepared) {
            return false;
        }
        propose(asked, *std::move(prepared));
        return true;
    }
    if (result<zab::membership> next = check_reconfig(asked)) {
        host_.propose_members(asked, *std::move(next));
    } else {
        propose(asked, {failure{next.error(), {}}, {}});
    }
    return true;
}

/// Decides about a write of any server: validates it and prepares its transaction.
/// @return nothing if the steps of this batch did not suffice
std::optional<prepared_write> proposer::prepare_transaction(const replica::write_request& asked) {
    const replica::forwarded_request& request = asked.request;
    const opcode type = type_of(request);
    if (type == opcode::create_session) {
        std::int32_t timeout_ms = 0;
        jute::reader{asked.body}(timeout_ms);
        if (!keeper_.try_begin_opening(asked)) {
            return prepared_write{failure{errc::session_expired, {}}, {}};
        }
        return prepared_write{
            open_session{request.session, timeout_ms, settings_.keeps_way_back}, {}};
    }
    const bool is_forced = asked.own != nullptr && notes_of(*asked.own).forced_as;
    if (const errc objection = preparing_ || is_forced ? errc::ok : keeper_.check_session(asked);
        objection != errc::ok) {
        return prepared_write{failure{objection, {}}, {}};
    }
    const std::size_t held_bytes_per_row =
        server_.flow.multi_size_max / replica::flow_limits{}.write_row_count_max;
    const write_rules rules{
        server_.reconfig_enabled,
        settings_.limits.transaction_size_max,
        settings_.limits.named_ephemerals_size_max,
        server_.flow.write_row_count_max,
        held_bytes_per_row,
        type != opcode::multi || !host_.find_member_before(peer_version_of_extensions)};
    const tree::requester by{request.session, request.who};
    if (type == opcode::close_session) {
        keeper_.mark_closing(request.session);
    } else if (type != opcode::multi) {
        return prepare_write(preparation_, type, asked.body, by, rules);
    }
    // A session that is resumed meanwhile does not wait for this write, which has no zxid yet.
    if (preparing_ && type == opcode::multi && !keeper_.is_at_its_place(asked)) {
        preparing_->refuse(errc::session_moved);
    }
    std::optional<prepared_write> prepared =
        (preparing_ ? *preparing_ : preparing_.emplace())
            .work(preparation_, type, asked.body, by, rules, turns_.preparing_steps());
    if (prepared && preparing_->is_too_costly()) {
        complaints_.line(
            std::chrono::steady_clock::time_point{now_.monotonic},
            log_level::warning,
            "multi refused session=0x{:x} reason=\"its nodes and their parents are too many or too "
            "large\" maxRowsPerWrite={}. Send fewer operations at once, or raise that setting on "
            "all servers",
            request.session.value,
            rules.row_count_max
        );
    }
    if (prepared) {
        preparing_.reset();
    }
    return prepared;
}

void proposer::cancel_preparation() {
    preparing_.reset();
    preparation_.discard();
}

void proposer::propose(const replica::write_request& asked, prepared_write prepared) {
    transaction made{asked.request.session, std::move(prepared.what)};
    if (asked.own != nullptr) {
        made.session = notes_of(*asked.own).forced_as.value_or(made.session);
    }
    if (sets_metadata(made.what)) {
        host_.require_version(peer_version_of_extensions);
    }
    preparation_.accept(state_.shown(host_.propose(asked, encode(made))));
    if (asked.own != nullptr) {
        notes_of(*asked.own).what = std::move(made);
        notes_of(*asked.own).operations = std::move(prepared.operations);
    }
}

void proposer::forget_proposals() {
    preparing_.reset();
    preparation_.clear();
}

void proposer::start_reaping() {
    started_ = now_;
    reap_due_ = now_.monotonic + settings_.reaper.check_interval;
}

/// Pending nodes that are applied equal those of the tree, so forgetting them can wait.
void proposer::release_pending() {
    std::size_t steps = turns_.limits().connection_steps;
    has_to_release_ = !preparation_.on_applied(newest_zxid(), steps);
}

} // namespace conclave::zookeeper
