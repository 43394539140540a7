#include "server/core/etcd/kv/state/usage.hpp"

#include "server/core/rows/checked_row.hpp"

namespace conclave::kv {

namespace {

constexpr bytes_view usage_name = "usage";

} // namespace

void usage::load(bytes_view stamp) {
    if (const std::optional<bytes_view> encoded = rows_.get(rows::table::kv_meta, usage_name)) {
        const auto saved = rows::decode_checked<row>(rows::table::kv_meta, usage_name, *encoded);
        if (saved.stamp == stamp) {
            kept_ = saved.kept;
            return;
        }
    }
    kept_.is_exempt = true;
    uncounted_from_.emplace();
}

void usage::save(bytes_view stamp) {
    if (is_counted()) {
        rows_.put(rows::table::kv_meta, usage_name, rows::encode_checked(row{stamp, kept_}));
    }
}

void usage::add(std::size_t size) {
    if (is_counted()) { // otherwise `count` will reach the change, because it is the newest
        kept_.size += static_cast<std::int64_t>(size);
    }
}

void usage::remove(std::size_t size) {
    kept_.size -= static_cast<std::int64_t>(size);
    end_alarm();
}

void usage::count(std::size_t& steps) {
    if (!uncounted_from_) {
        return;
    }
    std::optional<change_place> next;
    events_.for_each_size(*uncounted_from_, [&](const change_place& at, std::size_t size) {
        if (steps == 0) {
            next = at;
            return false;
        }
        --steps;
        kept_.size += static_cast<std::int64_t>(size);
        return true;
    });
    uncounted_from_ = next;
}

void usage::check(std::int64_t found) const {
    if (is_counted() && found != size()) {
        throw rows::corrupt_state{
            rows::table::kv_meta, usage_name, "the stored size differs from that of the changes"};
    }
}

} // namespace conclave::kv
