#include "server/tools/maintenance/progress.hpp"

namespace conclave::maintenance {

progress& progress::current() {
    static progress instance;
    return instance;
}

void progress::begin(const char* name, std::int64_t total, unit counted) noexcept {
    total_ = 0; // a reader in between shows no percentage
    done_ = 0;
    counted_ = counted;
    name_ = name;
    total_ = total;
}

} // namespace conclave::maintenance
