#include "server/core/etcd/service/service.hpp"

#include "server/core/rows/steps.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

service::service(
    key_settings configured,
    rows::write_buffer& rows,
    replica::host& host,
    std::function<bool()> are_members_open
)
    : settings_(std::move(configured))
    , host_(host)
    , are_members_open_(std::move(are_members_open))
    , rows_(rows)
    , keys_(rows)
    , calls_(keys_, settings_, host, *this) {
    of_orders_.take_turn = [this] {
        stall_of_orders_.note(false, now_.monotonic);
    };
    keys_.for_each_unfinished([this](zxid at, const kv::order& each) {
        recovered_up_to_ = at;
        alarm_order_ = each.what == kv::method::set_alarm ? at : alarm_order_;
        queue_order(
            {.at = at, .from = {}, .what = each.what, .origin = host_.configured().self}, each
        );
    });
}

// ---- calls ----

std::size_t service::on_calls(std::span<const kv::call> calls, replica::instant now) {
    host_.begin_input(now);
    last_call_ = now.monotonic;
    std::size_t count = 0;
    for (; count < calls.size() && (count == 0 || calls_.wants(calls[count])); ++count) {
        const kv::call& next = calls[count];
        if (count == 0) {
            calls_.turns().open(next);
        }
        ++call_counts_[static_cast<std::size_t>(next.what)];
        calls_.begin(next, now.monotonic);
    }
    return count;
}

void service::on_call_message(kv::call_id from, bytes_view message, replica::instant now) {
    host_.begin_input(now);
    calls_.turns().spend_on_message(from.connection, message.size());
    calls_.receive(from, message, now.monotonic);
}

void service::on_call_sent(kv::call_id of, std::size_t size, replica::instant now) {
    host_.begin_input(now);
    calls_.on_sent(of, size, now.monotonic);
}

void service::on_call_gone(kv::call_id gone, replica::instant now) {
    host_.begin_input(now);
    calls_.forget(gone);
}

std::vector<kv::password_task> service::take_password_tasks() {
    return calls_.take_password_tasks();
}

void service::on_password_result(const kv::password_result& done, replica::instant now) {
    host_.begin_input(now);
    calls_.on_password_result(done);
}

bool service::wants_calls() const {
    return host_.room().accepts(replica::work::bulk_write) &&
           keys_.unfinished_size() < settings_.unfinished_size_max &&
           calls_.turns().waiting_size() < host_.configured().flow.uncommitted_size_max;
}

void service::set_limits(
    std::int64_t quota, std::chrono::milliseconds compaction_period, std::int64_t revision_count
) {
    settings_.quota = quota;
    if (settings_.compaction_period != compaction_period ||
        settings_.compaction_revision_count != revision_count) {
        settings_.compaction_period = compaction_period;
        settings_.compaction_revision_count = revision_count;
        calls_.lease_part().set_compaction(settings_);
    }
}

// ---- the state ----

rows::digest service::digest() const {
    return keys_.digest();
}

void service::save() {
    keys_.save();
}

void service::on_checkpoint(bool succeeded) {
    calls_.maintenance().on_checkpoint(succeeded);
}

// ---- work in parts ----

/// A checkpoint keeps each changed page on the heap, so sweeping then waits for the next one.
bool service::has_swept_enough() const {
    return keys_.swept_page_size() > host_.configured().flow.swept_page_size_max;
}

/// While writes continue, sweeping may use as much of the backlog as they do.
bool service::is_sweep_due() const {
    return sweep_due_ <= now_.monotonic && of_sweep_.awaits != replica::account::wait::rows &&
           keys_.has_to_sweep() && !has_swept_enough() &&
           (host_.room().accepts(replica::work::long_work) ||
            (sweep_debt_ != 0 && host_.room().accepts(replica::work::bulk_write) &&
             host_.room().accepts(replica::work::short_work)));
}

/// A server with many writes pauses only for checkpoints, or its history would grow faster than it
/// is removed.
void service::sweep() {
    constexpr std::chrono::milliseconds idle_after{100};
    const std::size_t share =
        std::clamp(sweep_debt_, settings_.steps_at_once, 4 * settings_.steps_at_once);
    std::size_t steps = share;
    const std::int64_t size_before = keys_.stored_size();
    const replica::disk_scope disk{host_.turns(), of_sweep_, keys_.turn()};
    const bool has_more = keys_.sweep(steps);
    swept_size_ += std::max<std::int64_t>(size_before - keys_.stored_size(), 0);
    calls_.on_swept();
    // The file grows until a checkpoint has freed the pages of these rows.
    constexpr std::int64_t unsaved_size_max = std::int64_t{8} << 20U;
    if (has_swept_enough() || (!has_more && swept_size_ >= unsaved_size_max)) {
        swept_size_ = 0;
        host_.request_checkpoint();
    }
    rows::spend(sweep_debt_, share - steps);
    if (sweep_debt_ == 0 && now_.monotonic < last_call_ + idle_after) {
        sweep_due_ = now_.monotonic + settings_.sweep_pause;
    }
}

bool service::has_work() const {
    return may_continue_order() || is_sweep_due() || calls_.has_work();
}

bool service::is_waiting() const {
    return !unfinished_orders_.empty() || keys_.has_to_sweep() || calls_.is_waiting();
}

void service::work() {
    continue_orders();
    calls_.work(now_.monotonic);
    if (is_sweep_due()) {
        sweep();
    }
}

// ---- the ensemble ----

bool service::on_message(server_id from, bytes_view frame) {
    const auto message = replica::decode_message<lease_message>(frame);
    if (!message) {
        return false;
    }
    const replica::ensemble_place place = host_.place();
    if (const auto* asked = std::get_if<lease_questions_message>(&*message)) {
        // A follower may serve before this server's own disk has the EpochStart.
        if (place.leader == host_.configured().self && asked->in == place.current) {
            calls_.lease_part().on_lease_questions(from, *asked, now_.monotonic);
        }
    } else if (const auto& answers = std::get<lease_answers_message>(*message);
               place.is_following && answers.in == place.current) {
        calls_.lease_part().on_lease_answers(answers);
    }
    return true;
}

/// Clients must see the same ids also before there is a leader.
void service::on_start() {
    if (const std::optional<secret> key = host_.password_key()) {
        calls_.set_cluster(cluster_id_of(*key));
    }
}

void service::before_resending(replica::new_contact why) {
    const bool is_new_epoch = why == replica::new_contact::epoch;
    if (is_new_epoch) {
        keys_begun_in_ = {};
        counting_.reset();
        proposed_revocations_.clear();
        const cluster_id cluster = cluster_id_of(host_.password_key().value());
        calls_.begin_epoch(host_.place().current, cluster, now_.monotonic);
        // A new leader gets no write whose client has given up.
        host_.forget_writes(*this, [](const replica::own_write& each) { return each.client == 0; });
    }
    calls_.lease_part().ask_again();
}

void service::after_resending(replica::new_contact why) {
    if (why == replica::new_contact::epoch) {
        calls_.publish_client_urls(); // it is a write too, and writes keep their order
        calls_.require_login();
    }
}

void service::on_restored(epoch first) {
    keys_.jump_after_restore(first);
    calls_.on_skipped_revisions();
}

void service::on_applied() {
    calls_.on_applied(now_.monotonic);
}

void service::on_barrier(std::uint64_t token, std::uint64_t subject, bool /*is_confirmed*/) {
    const zxid at = host_.history().last_applied().at;
    calls_.on_barrier({token, static_cast<barrier_use>(subject), at}, now_.monotonic);
}

void service::on_barrier_confirmed(std::uint64_t token, std::uint64_t subject) {
    if (static_cast<barrier_use>(subject) == barrier_use::lease_questions &&
        host_.place().is_leading) {
        calls_.lease_part().answer_renewals_early(token, true, now_.monotonic);
    }
}

bool service::submit_gathered() {
    return calls_.request_barriers(now_.monotonic);
}

void service::end_batch() {
    calls_.begin_gathered_reads();
    calls_.prepare_streams_for_leaving();
    stall_of_orders_.note(of_orders_.awaits == replica::account::wait::rows, now_.monotonic);
    quota_.warn_of_exemption();
    if (!host_.tenant().is_default()) {
        // All tenants share the file, so Defragment ends when the compacted changes are removed.
        if (calls_.maintenance().try_assign_checkpoint()) {
            calls_.maintenance().on_checkpoint(true);
        }
    } else if (host_.is_checkpoint_running()) {
        if (calls_.maintenance().awaits_checkpoint()) {
            host_.request_checkpoint(); // so that the running one hurries
        }
    } else if (calls_.maintenance().try_assign_checkpoint()) {
        const bool is_empty = host_.history().last_applied().at == zxid{};
        is_empty ? calls_.maintenance().on_checkpoint(true) : host_.request_shrinking();
    }
}

// ---- time ----

void service::on_tick() {
    complaints_.summarize(std::chrono::steady_clock::time_point{now_.monotonic});
    calls_.on_tick(now_.monotonic);
}

void service::propose_due() {
    calls_.lease_part().propose_due(host_.expiry(), now_.monotonic);
}

time_point service::next_deadline(time_point latest) const {
    const auto proposal =
        host_.may_propose() ? calls_.lease_part().next_proposal(host_.expiry()) : std::nullopt;
    const auto other = calls_.next_deadline();
    latest = sweep_due_ > now_.monotonic ? std::min(latest, sweep_due_) : latest;
    return std::min({latest, proposal.value_or(latest), other.value_or(latest)});
}

} // namespace conclave::etcd
