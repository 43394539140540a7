#include "server/ports/admin/metrics/scrub_metrics.hpp"

#include <algorithm>

namespace conclave::admin {

void add_scrub_metrics(prometheus::exposition& out, const measured_facts& from) {
    using seconds = std::chrono::duration<double>;
    const scrub_facts& scrub = from.scrub;
    const scrub_pass last =
        scrub.last_complete_pass.value_or(scrub_pass{.ended_ms = scrub.started_ms, .damage = {}});
    const std::chrono::milliseconds age{std::max<std::int64_t>(0, from.wall_ms - last.ended_ms)};
    out.gauge(
        "conclave_scrub_age_seconds",
        "Time since the last complete scrub, or since the start of the server",
        seconds{age}.count()
    );
    out.gauge(
        "conclave_scrub_duration_seconds",
        "Duration of the last complete scrub; 0 before the first",
        seconds{last.took}.count()
    );
    out.gauge(
        "conclave_scrub_interval_seconds",
        "Time between the starts of two scrubs; 0 if they run only on request",
        seconds{scrub.interval}.count()
    );
    out.counter(
        "conclave_scrub_damage_total",
        "Findings of damage in the checkpoint or the log",
        scrub.damage_count
    );
    out.gauge(
        "conclave_checkpoint_has_checksums",
        "1 once the pages of the checkpoint have checksums",
        scrub.has_checksums
    );
    out.gauge(
        "conclave_witness",
        "1 while the server only votes, because its checkpoint is damaged",
        from.is_witness
    );
}

} // namespace conclave::admin
