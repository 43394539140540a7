#include "client/shell/copy/quota_check.hpp"

#include <conclave/path.hpp>

#include <algorithm>

namespace conclave::shell {

void quota_check::gauge::add(std::int64_t growth) {
    if (growth != 0) {
        grown += growth;
        peak = std::max(peak.value_or(grown), grown);
    }
}

bool quota_check::gauge::is_exceeded(bool deletes_first) const {
    return peak && *peak - (deletes_first ? freed : 0) > room;
}

quota_check::quota_check(const std::vector<quota_room>& quotas) {
    for (const quota_room& each : quotas) {
        quotas_.emplace(each.prefix, usage{{each.count}, {each.size}});
    }
}

void quota_check::note_write(std::string_view path, std::int64_t count, std::int64_t size) {
    if (usage* const used = covering(path)) {
        used->count.add(count);
        used->size.add(size);
    }
}

void quota_check::note_deletion(std::string_view path, std::int64_t size) {
    if (usage* const used = covering(path)) {
        used->count.freed += 1;
        used->size.freed += size;
    }
}

std::optional<std::string> quota_check::exceeded(bool deletes_first) const {
    for (const auto& [prefix, used] : quotas_) {
        if (used.count.is_exceeded(deletes_first) || used.size.is_exceeded(deletes_first)) {
            return prefix;
        }
    }
    return std::nullopt;
}

quota_check::usage* quota_check::covering(std::string_view path) {
    for (; !quotas_.empty() && !path.empty(); path = path::parent_of(path)) {
        if (const auto found = quotas_.find(path); found != quotas_.end()) {
            return &found->second;
        }
    }
    return nullptr;
}

} // namespace conclave::shell
