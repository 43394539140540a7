#include "server/tools/from_zookeeper/takeover/source.hpp"

namespace conclave::takeover {

std::jthread start_source(source_task task) {
    return std::jthread{[own = std::move(task)](const std::stop_token& stop) mutable {
        try {
            own.settings.files ? follow_files(own, stop) : follow_ensemble(own, stop);
        } catch (const std::exception& problem) {
            own.to.post({event::failed{problem.what()}});
        }
    }};
}

} // namespace conclave::takeover
