#include "server/daemon/stop_deadline.hpp"

#include "server/daemon/log_output.hpp"

#include <conclave/log_line.hpp>

#include <cstdlib>

namespace conclave {

stop_deadline::stop_deadline(std::chrono::seconds limit) {
    auto watch = [limit, met = met_.get_future().share()] {
        if (met.wait_for(limit) == std::future_status::timeout) {
            log(log_level::error,
                "stopping without the disk, which has not finished its writes in {} s. No "
                "acknowledged write is lost, and the next start replays the log. Check the disk",
                limit.count());
            flush_log();
            std::_Exit(EXIT_SUCCESS);
        }
    };
    // With this policy, a process at its limit of threads stops without a deadline.
    watching_ = std::async(std::launch::async | std::launch::deferred, watch);
}

} // namespace conclave
