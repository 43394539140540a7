#include "server/core/etcd/kv/watch/watch_stream.hpp"

namespace conclave::kv {

watch* watch_stream::find(std::int64_t watch_id) {
    const auto found = watches.find(watch_id);
    return found != watches.end() ? &found->second : nullptr;
}

std::int64_t watch_stream::draw_id() {
    while (!watches.empty() && next_id <= watches.rbegin()->first && watches.contains(next_id)) {
        ++next_id;
    }
    return next_id++;
}

watch& watch_stream::add(std::int64_t watch_id) {
    watch& added = watches.try_emplace(watches.end(), watch_id)->second;
    added.stream = this;
    added.id = watch_id;
    return added;
}

} // namespace conclave::kv
