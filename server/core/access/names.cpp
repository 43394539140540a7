#include "server/core/access/names.hpp"

namespace conclave::access {

bytes_view visible_part(bytes_view path, function_ref<listing(bytes_view parent)> list) {
    constexpr int level_count_max = 64; // each level costs a lookup on the core thread
    bytes_view seen = "/";
    for (int level = 0; seen.size() < path.size() && level < level_count_max; ++level) {
        const listing answer = list(seen);
        if (answer != listing::allowed) {
            return answer == listing::no_node ? path : seen;
        }
        seen = path.substr(0, path.find('/', seen.size() + 1));
    }
    return seen.size() < path.size() ? seen : path;
}

} // namespace conclave::access
