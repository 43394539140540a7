#include "server/core/tenants/sweeper.hpp"

namespace conclave::tenants {

/// A checkpoint keeps each changed page on the heap.
bool sweeper::has_swept_enough() const {
    return unsaved_size_ > static_cast<std::size_t>(host_.configured().flow.swept_page_size_max);
}

bool sweeper::has_work() const {
    return !directory_.deleted().empty() && !has_swept_enough() &&
           account_.awaits != replica::account::wait::rows &&
           host_.room().accepts(replica::work::long_work);
}

void sweeper::work() {
    if (current_ == tenant_id{}) {
        current_ = *directory_.deleted().begin();
    }
    for (; table_index_ < rows::table_count; ++table_index_, next_key_.clear()) {
        const rows::table_facts& next = rows::table_list.at(table_index_);
        if (next.owner == rows::table_owner::tenants && !sweep_table(next.which)) {
            return has_swept_enough() ? host_.request_checkpoint() : void();
        }
    }
    finish_tenant();
}

/// @return true if the table has no more rows of the tenant
bool sweeper::sweep_table(rows::table in) {
    const bytes prefix = rows::prefix_of(current_);
    const bytes from = std::max(prefix, next_key_);
    const bytes end = rows::prefix_of(tenant_id{current_.value + 1});
    const replica::disk_scope disk{host_.turns(), account_, rows_.turn()};
    const auto resident = rows_.wants_prefetch(in, 1)
                              ? rows_.prefetch_scan(in, {from, end, rows::value_part::none})
                              : std::nullopt;
    if (rows_.turn().pause_if(resident && resident->empty())) {
        return false;
    }
    std::vector<bytes> keys;
    std::size_t steps = host_.turns().limits().connection_steps / 2 + 1;
    bool is_whole = true;
    const auto pass = [&](bytes_view key) {
        next_key_ = bytes{key} + '\0';
        is_whole = --steps != 0 && !(resident && key >= *resident);
        return is_whole;
    };
    const auto collect = [&](bytes_view key, bytes_view value) {
        keys.emplace_back(key);
        unsaved_size_ += key.size() + value.size();
        freed_size_ += key.size() + value.size();
        return pass(key);
    };
    rows_.scan_from(in, prefix, from, collect, pass, rows::value_part::none);
    for (const bytes& each : keys) {
        rows_.erase(in, each);
    }
    return is_whole;
}

/// Shrinking may copy the whole file, so a small tenant leaves its pages to be reused.
void sweeper::finish_tenant() {
    constexpr std::size_t shrinking_size_min = std::size_t{1} << 20U;
    directory_.forget(std::exchange(current_, {}));
    table_index_ = 0;
    if (directory_.deleted().empty() && freed_size_ >= shrinking_size_min) {
        freed_size_ = 0;
        host_.request_shrinking();
    }
}

} // namespace conclave::tenants
