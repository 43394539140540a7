#include "server/tools/from_etcd/key_copy.hpp"

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

#include <conclave/text.hpp>

#include <algorithm>
#include <limits>

namespace conclave::migration {

namespace {

constexpr std::int64_t ttl_max = 9'000'000'000; ///< seconds

/// Leaves room to count on.
constexpr std::int64_t revision_max = std::int64_t{1} << 60U;

void check_revision_range(std::int64_t revision) {
    if (revision < 0 || revision > revision_max) {
        refuse<damage>("the revision {} is out of range", revision);
    }
}

} // namespace

key_copy::key_copy(rows::write_buffer& rows, std::function<void()> after_change)
    : rows_(rows), state_(rows), after_change_(std::move(after_change)) {
    // A snapshot may have been taken during a long write.
    for (std::size_t steps = kv::batch_size; state_.has_unfinished(); steps = kv::batch_size) {
        static_cast<void>(state_.work(steps)); // no client waits for the outcome
        after_change_();
    }
    apply(kv::method::begin, {}, "the store");
}

void key_copy::add(kv::event_type type, const kv::key_value& changed, std::int64_t compacted) {
    const std::int64_t revision = changed.mod_revision;
    check_revision_range(revision);
    const bool is_compacted = revision <= compacted;
    const bool continues = last_.exists() && revision == last_.revision;
    const bool is_next = is_compacted ? revision > state_.revision()
                                      : revision - 1 == std::max(state_.revision(), compacted);
    if (!continues && !is_next) {
        refuse<damage>("revision {} follows revision {}", revision, state_.revision());
    }
    last_ = {revision, continues ? last_.sub + 1 : 0};
    const kv::error failed = state_.adopt({last_, type, changed, {}}, is_compacted);
    if (failed == kv::error::request_too_large) {
        refuse(
            "too many keys begin with the same {} bytes as {}: delete some of them in etcd, and "
            "compact it",
            kv::key_table::long_key_size,
            text::printable(changed.key)
        );
    }
    if (failed != kv::error::none) {
        refuse<damage>(
            "revision {} of the key {} does not fit its earlier revisions",
            revision,
            text::printable(changed.key)
        );
    }
    after_change_();
}

void key_copy::compact(std::int64_t revision) {
    check_revision_range(revision);
    if (revision > state_.revision()) {
        state_.skip_revisions(revision - state_.revision());
    } else if (revision > state_.compacted()) {
        apply(kv::method::compact, kv::encode(kv::compaction_request{revision}), "the compaction");
    }
    for (std::size_t steps = kv::batch_size; state_.sweep(steps); steps = kv::batch_size) {
        after_change_();
    }
}

void key_copy::add_leases(const lease_times& all) {
    const auto grant = [this](std::int64_t id, std::int64_t ttl) {
        if (ttl <= 0 || ttl > ttl_max) {
            refuse<damage>("the lease {:x} has a time to live of {} s", id, ttl);
        }
        apply(kv::method::lease_grant, kv::encode(kv::lease_grant_request{ttl, id}), "a lease");
    };
    for (const auto& [id, ttl] : all) {
        grant(id, ttl);
    }
    for (const kv::lease_id each : kv::lease_table{rows_}.find_missing()) {
        grant(each.value, ttl_max);
        note(fmt::format(
            "keys are attached to the lease {:x}, which etcd has lost. As in etcd, they do not "
            "expire: etcdctl lease revoke deletes them",
            each.value
        ));
    }
}

void key_copy::note_large_values() {
    constexpr std::size_t named_count_max = 5;
    constexpr std::size_t other_fields_size = 32;
    std::size_t count = 0;
    std::size_t largest_size = 0;
    std::string names;
    kv::key_table{rows_}.for_each({}, [&](bytes_view key, const kv::key_row& row) {
        const std::size_t size = key.size() + row.record().value_size + other_fields_size;
        if (size > kv::write_size_max && !row.is_deleted()) {
            largest_size = std::max(largest_size, size);
            if (++count <= named_count_max) {
                names += (names.empty() ? "" : ", ") + kv::key_text(key);
            }
        }
        return true;
    });
    if (count != 0) {
        note(fmt::format(
            "clients need etcd.maxRequestBytes={} or more to write the values of these keys "
            "again: {}{}",
            largest_size,
            names,
            count > named_count_max ? fmt::format(" and {} more", count - named_count_max) : ""
        ));
    }
}

void key_copy::raise_access_revision(std::uint64_t revision) {
    check_revision_range(static_cast<std::int64_t>(revision));
    state_.adopt_access_revision(revision);
}

kv::error key_copy::try_apply(kv::method what, bytes_view request, bytes_view user) {
    auto unlimited = std::numeric_limits<std::size_t>::max();
    const kv::order order{kv::rules_of(what), what, user, request};
    const kv::error failed = state_.apply({}, order, false, unlimited).value().failed;
    after_change_();
    return failed;
}

void key_copy::apply(kv::method what, bytes_view request, std::string_view subject) {
    if (const kv::error failed = try_apply(what, request); failed != kv::error::none) {
        refuse("{} cannot be copied: {}", subject, kv::status_of(failed).text);
    }
}

} // namespace conclave::migration
