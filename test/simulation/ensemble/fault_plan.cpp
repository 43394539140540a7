#include "test/simulation/ensemble/fault_plan.hpp"

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// Clients leave a write at a server that is cut off and only read elsewhere, while the leader
/// changes. Independent draws reach that in fewer than one of 300 runs (decision 14).
fault_plan plan_of_stranded_writes(std::uint32_t voters) {
    fault_plan plan;
    plan.voters = voters;
    plan.clients = 30;
    plan.missed_transfer_every = seconds{2};
    plan.prompt_close = 0;
    plan.log_kept = 1000;
    plan.think = milliseconds{200};
    plan.impatient = 0.5;
    plan.session_timeout = seconds{6};
    return plan;
}

} // namespace

fault_plan draw_plan(random_source random) {
    const auto maybe = [&](double probability, nanoseconds least, nanoseconds most) {
        const nanoseconds interval = random.between(least, most);
        return random.chance(probability) ? interval : nanoseconds{};
    };
    const auto up_to = [&](double probability, double most) {
        const double drawn = random.fraction() * most;
        return random.chance(probability) ? drawn : 0.0;
    };
    fault_plan plan;
    plan.voters = random.chance(0.7) ? 3 : 5;
    plan.observers = random.chance(0.3) ? 1 : 0;
    plan.clients = 2 + static_cast<std::uint32_t>(random.below(8));
    plan.crash_every = maybe(0.5, milliseconds{800}, seconds{8});
    plan.leader_crash_every = maybe(0.4, seconds{2}, seconds{10});
    plan.power_loss_every = maybe(0.2, seconds{5}, seconds{20});
    plan.partition_every = maybe(0.5, milliseconds{800}, seconds{8});
    plan.pause_every = maybe(0.3, seconds{1}, seconds{10});
    plan.transfer_every = maybe(0.3, seconds{1}, seconds{8});
    plan.full_disk_every = maybe(0.15, seconds{3}, seconds{12});
    plan.client_cut_every = maybe(0.5, milliseconds{300}, seconds{5});
    plan.checkpoint_every = maybe(0.8, milliseconds{300}, seconds{5});
    plan.clock_jump_every = maybe(0.2, seconds{1}, seconds{10});
    plan.link_reset = up_to(0.5, 0.002);
    plan.slow_message = up_to(0.5, 0.03);
    plan.slow_disk = up_to(0.5, 0.1);
    plan.slow_client = up_to(0.5, 0.05);
    plan.late_outputs = up_to(0.7, 0.5);
    plan.failed_checkpoint = up_to(0.3, 0.3);
    plan.failed_snapshot = up_to(0.3, 0.2);
    plan.clock_skew = random.chance(0.3) ? 0.05 : 0;
    plan.is_log_short = random.chance(0.4);
    plan.log_kept = plan.is_log_short ? random.below(20) : 100 + random.below(2000);
    plan.think = random.between(milliseconds{1}, milliseconds{120});
    plan.burst_max = random.chance(0.3) ? 1 : 1 + random.below(random.chance(0.2) ? 200 : 12);
    plan.cold_paths = random.chance(0.5) ? random.below(200) : 0;
    plan.move = up_to(0.6, 0.03);
    plan.silence = up_to(0.4, 0.01);
    plan.close = up_to(0.4, 0.01);
    plan.reads = 0.1 + random.fraction() * 0.8;
    plan.is_plain = random.chance(0.1);
    plan.hasty = up_to(0.5, 0.5);
    plan.wipe_every = maybe(0.2, seconds{2}, seconds{15});
    if (!plan.is_plain) {
        plan.reconfigure = up_to(0.35, 0.03);
        plan.is_reaping = random.chance(0.4);
        plan.is_read_only_allowed = random.chance(0.3);
    }
    if (plan.reconfigure > 0) {
        plan.spares = static_cast<std::uint32_t>(random.below(3));
    }
    plan.session_timeout = random.between(seconds{2}, seconds{6});
    plan.is_tight = random.chance(0.3);
    plan.logins = up_to(0.3, 0.3);
    plan.impatient = up_to(0.5, 0.1);
    plan.orderly_stop_every = maybe(0.3, seconds{1}, seconds{8});
    if (random.chance(0.4)) {
        plan.drawn =
            simulation::draw_small_limits([&](std::uint64_t bound) { return random.below(bound); });
    }
    if (random.chance(0.05)) {
        return plan_of_stranded_writes(plan.voters);
    }
    if (plan.reconfigure == 0) { // an operator could remove the last sound voter
        plan.damage_every = maybe(0.25, milliseconds{100}, seconds{2});
    }
    plan.distance = maybe(0.25, milliseconds{1}, milliseconds{40});
    plan.byte_takes = maybe(0.25, nanoseconds{100}, nanoseconds{8000}); // 80 to 1 Mbit/s
    if (plan.has_slow_links()) {
        plan.backlog_max = 50;
    }
    return plan;
}

fault_plan draw_liveness_plan(random_source random) {
    fault_plan plan = draw_plan(random.split());
    plan.checks_liveness = true;
    plan.reconfigure = 0;
    plan.spares = 0;
    plan.is_plain = false;
    plan.is_read_only_allowed = false; // such a client has asked to stay at an isolated server
    plan.logins = 0;
    plan.clients = 5;
    plan.think = random.between(milliseconds{200}, milliseconds{400});
    plan.burst_max = 2;
    plan.backlog_max = 4;
    plan.reads = 0.3;
    plan.session_timeout = seconds{6};
    if (random.chance(0.25)) {
        plan.majority_sync = random.between(milliseconds{100}, seconds{2});
        plan.session_timeout = seconds{20}; // clients must outwait a few syncs
        // With room for one write per sync, the clients would ask for more than can be served.
        plan.drawn.log_room = std::max<std::uint64_t>(plan.drawn.log_room, 60'000);
        plan.drawn.log_reserve = simulation::drawn_limits{}.log_room - plan.drawn.log_room;
    } else if (random.chance(0.15)) {
        plan.narrow_rate = 10'000 + random.below(40'000);
        // The healthy majority must be able to carry the flood.
        plan.byte_takes = std::min(plan.byte_takes, nanoseconds{200});
        plan.drawn = {};
        plan.is_tight = false;
    }
    return plan;
}

} // namespace conclave::ensemble
