#include "test/simulation/ensemble/key_book.hpp"

#include "test/simulation/ensemble/journal.hpp"

#include <algorithm>

namespace conclave::ensemble {

namespace {

using kv::error;
using kv::method;

struct tagged_request {
    std::uint64_t tag{};

    static void fields(auto& archive, auto& message) { archive(2000, "tag", message.tag); }
};

error check_revision(std::int64_t asked, const decided_order& in) {
    if (asked > in.revision) {
        return error::future_revision;
    }
    return asked > 0 && asked < in.compacted ? error::compacted : error::none;
}

} // namespace

std::uint64_t tag_of(bytes_view request) {
    const auto read = kv::decode<tagged_request>(request);
    return read ? read->tag : 0;
}

void add_tag(bytes& request, std::uint64_t tag) {
    kv::append(request, tagged_request{tag});
}

std::int64_t charge_for(bytes_view request) {
    constexpr std::int64_t overhead_of_several_puts = 1000;
    return static_cast<std::int64_t>(request.size()) + overhead_of_several_puts;
}

// ---- orders ----

void key_book::append(zxid at, const kv::order& what) {
    if (const std::uint64_t tag = tag_of(what.request);
        tag != 0 && !tagged_.emplace(tag, orders_.size()).second) {
        violated("K3: write {} of an etcd client is carried out twice", tag);
    }
    if (what.what == method::lease_grant) {
        grants_[kv::decode<kv::lease_grant_request>(what.request)->id] = orders_.size();
    }
    has_changed_ = false;
    const std::int64_t charged_before = orders_.empty() ? 0 : orders_.back().charged_size;
    const std::int64_t written_before = keys_.written_size();
    result done = carry_out(at, what);
    revision_ = present();
    has_changed_ = false;
    orders_.push_back(
        {at,
         what.what,
         done.failed,
         std::move(done.answer),
         revision_,
         compacted_,
         keys_.live_size(),
         charged_before + std::max(charge_for(what.request), keys_.written_size() - written_before)}
    );
}

key_book::result key_book::carry_out(zxid at, const kv::order& what) {
    switch (what.what) {
    case method::put:
        return put(*kv::decode<kv::put_request>(what.request));
    case method::delete_range:
        return {
            error::none, kv::encode(remove(*kv::decode<kv::delete_range_request>(what.request)))};
    case method::txn:
        return run(*kv::decode<kv::txn_request>(what.request));
    case method::compact:
        return compact(kv::decode<kv::compaction_request>(what.request)->revision);
    case method::lease_grant:
        return grant(at, *kv::decode<kv::lease_grant_request>(what.request));
    case method::lease_revoke:
        return revoke(at, kv::decode<kv::lease_request>(what.request)->id);
    default:
        return {};
    }
}

const decided_order* key_book::find(std::uint64_t tag) const {
    const auto found = tagged_.find(tag);
    return found == tagged_.end() ? nullptr : &orders_[found->second];
}

const decided_order* key_book::find_grant(std::int64_t lease) const {
    const auto found = grants_.find(lease);
    return found == grants_.end() ? nullptr : &orders_[found->second];
}

const decided_order& key_book::state_at(zxid at) const {
    const auto after = std::ranges::upper_bound(orders_, at, {}, &decided_order::at);
    return after == orders_.begin() ? empty_ : *std::prev(after);
}

zxid key_book::place_of(std::int64_t revision) const {
    const auto first = std::ranges::lower_bound(orders_, revision, {}, &decided_order::revision);
    return revision <= empty_.revision || first == orders_.end() ? zxid{} : first->at;
}

// ---- single writes ----

/// etcd looks at the lease first, and in a Txn at the key.
key_book::result key_book::put(const kv::put_request& what) {
    if (const error refused = check_lease(what); refused != error::none) {
        return {refused, {}};
    }
    if (const error refused = check_key(what); refused != error::none) {
        return {refused, {}};
    }
    return {error::none, kv::encode(write(what))};
}

error key_book::check_key(const kv::put_request& what) const {
    const bool needs_key = what.ignore_value || what.ignore_lease;
    return needs_key && keys_.find(what.key, revision_) == nullptr ? error::key_not_found
                                                                   : error::none;
}

error key_book::check_lease(const kv::put_request& what) const {
    const lease_life* const known = lease(what.lease);
    return what.lease == 0 || (known != nullptr && known->exists()) ? error::none
                                                                    : error::lease_not_found;
}

kv::put_response key_book::write(const kv::put_request& what) {
    kv::range_request same;
    same.key = what.key;
    const kv::range_response before = keys_.range(same, present());
    kv::put_response told;
    key_version now{revision_ + 1, revision_ + 1, 1, what.lease, nullptr};
    now.value = std::make_shared<const bytes>(what.value);
    if (!before.kvs.empty()) {
        const kv::key_value& old = before.kvs.front();
        now.created = old.create_revision;
        now.version = old.version + 1;
        now.lease = what.ignore_lease ? old.lease : what.lease;
        if (what.ignore_value) {
            now.value = std::make_shared<const bytes>(old.value);
        }
        if (what.prev_kv) {
            told.prev_kv = old;
        }
    }
    keys_.write(what.key, std::move(now));
    has_changed_ = true;
    return told;
}

kv::delete_range_response key_book::remove(const kv::delete_range_request& what) {
    kv::range_request same;
    same.key = what.key;
    same.range_end = what.range_end;
    kv::range_response before = keys_.range(same, present());
    for (const kv::key_value& each : before.kvs) {
        remove(each.key);
    }
    kv::delete_range_response told;
    told.deleted = before.count;
    if (what.prev_kv) {
        told.prev_kvs = std::move(before.kvs);
    }
    return told;
}

void key_book::remove(bytes_view key) {
    keys_.write(key, {revision_ + 1, 0, 0, 0, nullptr});
    has_changed_ = true;
}

key_book::result key_book::compact(std::int64_t revision) {
    if (revision <= compacted_) {
        return {error::compacted, {}};
    }
    if (revision > revision_) {
        return {error::future_revision, {}};
    }
    compacted_ = revision;
    return {};
}

// ---- Txns ----

/// The conditions of every Txn, also of one inside another, are about the state before all of it.
const std::vector<kv::request_op>&
key_book::branch_of(const kv::txn_request& what, std::int64_t revision) const {
    return keys_.satisfy(what.compare, revision) ? what.success : what.failure;
}

key_book::result key_book::run(const kv::txn_request& what) {
    if (const error refused = check_puts(what); refused != error::none) {
        return {refused, {}};
    }
    decided_order before;
    before.revision = revision_;
    before.compacted = compacted_;
    if (const error refused = check_ranges(what, before); refused != error::none) {
        return {refused, {}};
    }
    return {error::none, kv::encode(respond(what, revision_, this))};
}

error key_book::check_puts(const kv::txn_request& what) const {
    for (const kv::request_op& each : branch_of(what, revision_)) {
        error found = error::none;
        if (const auto* put = std::get_if<kv::put_request>(&each.request)) {
            found = check_key(*put);
            found = found == error::none ? check_lease(*put) : found;
        } else if (const auto* nested = std::get_if<kv::txn_request>(&each.request)) {
            found = check_puts(*nested);
        }
        if (found != error::none) {
            return found;
        }
    }
    return error::none;
}

error key_book::check_ranges(const kv::txn_request& what, const decided_order& in) const {
    for (const kv::request_op& each : branch_of(what, in.revision)) {
        error found = error::none;
        if (const auto* range = std::get_if<kv::range_request>(&each.request)) {
            found = check_revision(range->revision, in);
        } else if (const auto* nested = std::get_if<kv::txn_request>(&each.request)) {
            found = check_ranges(*nested, in);
        }
        if (found != error::none) {
            return found;
        }
    }
    return error::none;
}

kv::txn_response
key_book::respond(const kv::txn_request& what, std::int64_t before, key_book* writer) const {
    kv::txn_response told;
    told.succeeded = keys_.satisfy(what.compare, before);
    for (const kv::request_op& each : branch_of(what, before)) {
        const auto add = [&](auto response) {
            response.header.emplace().revision = writer != nullptr ? writer->present() : before;
            told.responses.push_back({std::move(response)});
        };
        if (const auto* range = std::get_if<kv::range_request>(&each.request)) {
            add(keys_.range(*range, writer != nullptr ? writer->present() : before));
        } else if (const auto* put = std::get_if<kv::put_request>(&each.request)) {
            add(writer->write(*put));
        } else if (const auto* deletion = std::get_if<kv::delete_range_request>(&each.request)) {
            add(writer->remove(*deletion));
        } else {
            kv::txn_response nested =
                respond(std::get<kv::txn_request>(each.request), before, writer);
            nested.header.emplace(); // empty, as in etcd
            told.responses.push_back({std::move(nested)});
        }
    }
    return told;
}

// ---- reads ----

bytes key_book::read(method what, bytes_view request, std::int64_t revision) const {
    return what == method::range
               ? kv::encode(keys_.range(*kv::decode<kv::range_request>(request), revision))
               : kv::encode(respond(*kv::decode<kv::txn_request>(request), revision, nullptr));
}

error key_book::objection_to(method what, bytes_view request, const decided_order& in) const {
    return what == method::range
               ? check_revision(kv::decode<kv::range_request>(request)->revision, in)
               : check_ranges(*kv::decode<kv::txn_request>(request), in);
}

// ---- leases ----

const lease_life* key_book::lease(std::int64_t id) const {
    const auto found = leases_.find(id);
    return found == leases_.end() ? nullptr : &found->second;
}

key_book::result key_book::grant(zxid at, const kv::lease_grant_request& what) {
    if (const lease_life* const known = lease(what.id); known != nullptr && known->exists()) {
        return {error::lease_exists, {}};
    }
    leases_[what.id] = {what.ttl, at, {}};
    ttls_[what.id] = what.ttl;
    kv::lease_grant_response told;
    told.id = what.id;
    told.ttl = what.ttl;
    return {error::none, kv::encode(told)};
}

key_book::result key_book::revoke(zxid at, std::int64_t lease) {
    const auto known = leases_.find(lease);
    if (known == leases_.end() || !known->second.exists()) {
        return {error::lease_not_found, {}};
    }
    for (const bytes_view key : keys_.keys_of(lease, revision_)) {
        remove(key);
    }
    known->second.ended = at;
    ttls_.erase(lease);
    return {};
}

} // namespace conclave::ensemble
