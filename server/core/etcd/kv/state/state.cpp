#include "server/core/etcd/kv/state/state.hpp"

#include "server/core/etcd/kv/state/revision_jump.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/kv/state/space_needed.hpp"
#include "server/core/etcd/kv/state/state_content.hpp"

#include <conclave/assert.hpp>

#include <algorithm>

namespace conclave::kv {

state::state(rows::write_buffer& rows, std::size_t answer_size_max)
    : content_(std::make_unique<content>(rows, answer_size_max)) {}

state::~state() = default;

// ---- writes ----

std::optional<outcome>
state::apply(zxid at, const order& what, bool wants_answer, std::size_t& steps) {
    return content_->apply(at, what, wants_answer, steps);
}

std::optional<state::finished_order> state::work(std::size_t& steps) {
    return content_->work(steps);
}

void state::finish_orders() {
    auto unlimited = std::numeric_limits<std::size_t>::max();
    while (has_unfinished()) {
        static_cast<void>(work(unlimited));
    }
}

bool state::has_unfinished() const {
    return !content_->unfinished().empty();
}

void state::for_each_unfinished(function_ref<void(zxid at, const order& each)> visit) const {
    for (const order_queue::unfinished_order& each : content_->unfinished()) {
        visit(each.at, each.what);
    }
}

std::size_t state::unfinished_size() const {
    return content_->unfinished().size();
}

void state::save() {
    content_->save();
}

// ---- what it holds ----

bool state::is_active() const {
    return content_->is_active();
}

std::int64_t state::revision() const {
    return content_->finished().revision;
}

std::int64_t state::compacted() const {
    return std::max<std::int64_t>(content_->finished().compacted, 0);
}

rows::key_marks state::prefetch(std::span<const bytes_view> keys, bool with_values) const {
    return content_->keys().prefetch(keys, with_values);
}

rows::disk_turn& state::turn() const {
    return content_->tables().turn();
}

bool state::wants_prefetch(std::size_t key_count) const {
    const rows::write_buffer& tables = content_->tables();
    return tables.wants_prefetch(rows::table::kv_key, key_count) ||
           tables.wants_prefetch(rows::table::kv_event, key_count);
}

std::int64_t state::key_count() const {
    return content_->finished().key_count;
}

std::int64_t state::live_size() const {
    return content_->finished().live_size;
}

std::int64_t state::stored_size() const {
    return std::max(content_->used().size(), live_size()); // the first may not be counted yet
}

usage& state::used() {
    return content_->used();
}

std::int64_t state::space_needed(method what, bytes_view request) const {
    return kv::space_needed(content_->keys().keys(), what, request);
}

rows::digest state::digest() const {
    return is_active() ? content_->finished().digest() : rows::digest{};
}

// ---- leases and members ----

std::optional<granted_lease> state::find_lease(lease_id which) const {
    return content_->leases().find(which);
}

void state::for_each_lease(function_ref<void(const granted_lease& each)> visit) const {
    content_->leases().for_each(visit);
}

void state::for_each_key_of(lease_id which, function_ref<void(bytes_view key)> visit) const {
    content_->leases().for_each_key(which, {}, [&](bytes_view key) {
        visit(key);
        return true;
    });
}

std::optional<member> state::find_member(std::uint64_t id) const {
    return content_->members().find(id);
}

// ---- users and roles ----

const access_table& state::access() const {
    return content_->access();
}

error state::check_rights(method what, bytes_view user, bytes_view request) const {
    return kv::check_rights(content_->access(), content_->leases(), what, user, request);
}

const std::vector<alarm_member>& state::alarms() const {
    return content_->alarms().all();
}

// ---- history ----

void state::for_each_change(change_place from, function_ref<bool(const change& each)> visit) const {
    const std::int64_t newest = revision();
    const event_table& events = content_->keys().events();
    events.for_each(from, [&](const change_place& at, const event_record& what) {
        if (at.revision > newest) {
            return false;
        }
        const key_value now{
            what.key, what.create_revision, at.revision, what.version, what.value, what.lease};
        return visit({at, what.type, now, what.previous});
    });
}

std::optional<key_value> state::before(const change& which, const std::int64_t* kept) const {
    const std::int64_t revision = which.at.revision;
    const bool is_creation = which.type == event_type::put && which.now.create_revision == revision;
    if (is_creation || (revision <= compacted() && (kept == nullptr || revision <= *kept))) {
        return std::nullopt;
    }
    const event_table& events = content_->keys().events();
    change_place place = which.earlier;
    while (place.revision == revision) { // another change by the same Txn
        const event_record same = events.read_head(place);
        if (same.version == 1 && same.previous.revision != revision) {
            return std::nullopt;
        }
        place = same.previous;
    }
    const event_record found = events.read(place);
    return key_value{
        found.key, found.create_revision, place.revision, found.version, found.value, found.lease};
}

std::shared_ptr<const std::int64_t> state::keep(std::int64_t revision) const {
    return content_->history_removal().keep(revision);
}

// ---- compaction ----

bool state::sweep(std::size_t& steps) {
    content_->used().count(steps); // leaves no steps unless it is finished
    content_->history_removal().work(compacted(), steps);
    return has_to_sweep();
}

bool state::has_to_sweep() const {
    return !content_->used().is_counted() || content_->history_removal().has_work(compacted());
}

bool state::has_to_sweep_for(std::int64_t revision) const {
    return !content_->used().is_counted() ||
           (has_to_sweep() && content_->history_removal().reached().completed < revision);
}

std::size_t state::swept_page_size() const {
    return content_->history_removal().unsaved_page_size();
}

void state::jump_after_restore(epoch first) {
    skip_revisions(revisions_to_skip(revision(), first));
}

// ---- offline checks ----

void state::skip_revisions(std::int64_t count) {
    CONCLAVE_ASSERT(!has_unfinished());
    if (is_active()) {
        content_->skip_revisions(count);
    }
}

void state::adopt_access_revision(std::uint64_t revision) {
    CONCLAVE_ASSERT(is_active() && !has_unfinished());
    content_->adopt_access_revision(revision);
}

error state::adopt(const change& what, bool is_compacted) {
    CONCLAVE_ASSERT(is_active() && !has_unfinished());
    return content_->adopt(what, is_compacted);
}

row_facts state::check_rows(function_ref<void()> after_row) const {
    const std::int64_t swept = content_->history_removal().reached().completed;
    const row_facts found =
        row_check{content_->tables(), content_->finished(), swept, after_row}.run();
    content_->used().check(found.stored_size);
    return found;
}

} // namespace conclave::kv
