#include "server/core/etcd/kv/watch/watch_stream.hpp"

#include <algorithm>

namespace conclave::kv {

std::vector<std::unique_ptr<watch>>::const_iterator watch_stream::place_of(std::int64_t watch_id
) const {
    return std::lower_bound(
        watches.begin(),
        watches.end(),
        watch_id,
        [](const auto& each, std::int64_t sought) { return each->id < sought; }
    );
}

watch* watch_stream::find(std::int64_t watch_id) const {
    const auto place = place_of(watch_id);
    return place != watches.end() && (*place)->id == watch_id ? place->get() : nullptr;
}

std::int64_t watch_stream::draw_id() {
    while (find(next_id) != nullptr) {
        ++next_id;
    }
    return next_id++;
}

watch& watch_stream::add(std::unique_ptr<watch> added) {
    added->stream = this;
    return **watches.insert(place_of(added->id), std::move(added));
}

void watch_stream::erase(const watch& ended) {
    watches.erase(place_of(ended.id));
}

} // namespace conclave::kv
