#include "test/simulation/ensemble/key_plan.hpp"

namespace conclave::ensemble {

using std::chrono::milliseconds;
using std::chrono::seconds;

key_plan draw_key_plan(random_source random, std::uint32_t port_count) {
    const auto up_to = [&](double probability, double most) {
        const double drawn = random.fraction() * most;
        return random.chance(probability) ? drawn : 0.0;
    };
    key_plan plan;
    plan.clients = random.chance(0.7) ? 1 + static_cast<std::uint32_t>(random.below(5)) : 0;
    plan.think = random.between(milliseconds{1}, milliseconds{150});
    plan.burst_max = 1 + random.below(random.chance(0.2) ? 60 : 6);
    plan.reads = 0.1 + random.fraction() * 0.7;
    plan.serializable = up_to(0.7, 0.6);
    plan.cold_keys = random.chance(0.4) ? random.below(150) : 0;
    plan.has_long_keys = random.chance(0.3);
    plan.compact = up_to(0.7, 0.1);
    plan.move = up_to(0.6, 0.05);
    plan.abandon = up_to(0.5, 0.1);
    plan.stall = up_to(0.5, 0.1);
    plan.slow_network = up_to(0.5, 0.05);
    plan.steps_at_once = random.chance(0.5) ? 1 + random.below(30) : 1000;
    plan.stream_unsent_max = random.chance(0.5) ? 100 + random.below(3000) : 0;
    plan.quota = random.chance(0.15) ? 3000 + static_cast<std::int64_t>(random.below(30'000)) : 0;
    const nanoseconds period = random.between(seconds{1}, seconds{10});
    plan.compaction_period = random.chance(0.2) ? period : nanoseconds{};
    plan.progress_interval = random.between(milliseconds{100}, seconds{5});
    plan.is_upgrade = random.chance(0.1);
    const bool has_clients = plan.clients != 0;
    plan.uncommitted_size_max = has_clients && random.chance(0.2) ? 500 + random.below(10'000) : 0;
    plan.lease_checkpoint_interval = seconds{random.below(3)};
    if (port_count != 0) {
        plan.uses_all_ports = true;
        plan.clients = port_count;
        plan.think = random.between(milliseconds{200}, milliseconds{600});
        plan.burst_max = 2;
        plan.backlog_max = 4;
        plan.quota = 0; // which would rightly stop the writes
    }
    return plan;
}

} // namespace conclave::ensemble
