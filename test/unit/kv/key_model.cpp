#include "test/unit/kv/key_model.hpp"

#include "test/unit/kv/key_store.hpp"

#include <algorithm>

namespace conclave::test {

using namespace kv;

namespace {

std::string list(const std::vector<key_value>& keys) {
    std::string text = "[";
    for (const key_value& each : keys) {
        text += to_text(each) + ',';
    }
    return text + ']';
}

std::string revision_text(const std::optional<response_header>& header) {
    return header && header->revision != 0 ? '@' + std::to_string(header->revision) : "";
}

bool is_in(bytes_view key, bytes_view first, bytes_view end) {
    constexpr bytes_view zero_byte{"\0", 1};
    return end.empty() ? key == first : key >= first && (end == zero_byte || key < end);
}

template <class Value>
bool compare_values(compare_result how, const Value& found, const Value& wanted) {
    switch (how) {
    case compare_result::equal:
        return found == wanted;
    case compare_result::greater:
        return found > wanted;
    case compare_result::less:
        return found < wanted;
    case compare_result::not_equal:
        return found != wanted;
    }
    return true;
}

bool comes_before(sort_target by, const key_value& left, const key_value& right) {
    switch (by) {
    case sort_target::key:
        return left.key < right.key;
    case sort_target::version:
        return left.version < right.version;
    case sort_target::create:
        return left.create_revision < right.create_revision;
    case sort_target::mod:
        return left.mod_revision < right.mod_revision;
    case sort_target::value:
        return left.value < right.value;
    }
    return false;
}

} // namespace

// ---- texts ----

std::string describe(error which) {
    return bytes{status_of(which).text};
}

std::string describe(const range_response& from) {
    return "range" + revision_text(from.header) + ' ' + std::to_string(from.count) +
           (from.more ? "+" : "") + list(from.kvs);
}

std::string describe(const put_response& from) {
    return "put" + revision_text(from.header) + (from.prev_kv ? list({*from.prev_kv}) : "");
}

std::string describe(const delete_range_response& from) {
    return "delete" + revision_text(from.header) + ' ' + std::to_string(from.deleted) +
           list(from.prev_kvs);
}

std::string describe(const txn_response& from) {
    std::string text = from.succeeded ? "success{" : "failure{";
    for (const response_op& each : from.responses) {
        if (const auto* range = std::get_if<range_response>(&each.response)) {
            text += describe(*range);
        } else if (const auto* put = std::get_if<put_response>(&each.response)) {
            text += describe(*put);
        } else if (const auto* deletion = std::get_if<delete_range_response>(&each.response)) {
            text += describe(*deletion);
        } else if (const auto* txn = std::get_if<txn_response>(&each.response)) {
            text += describe(*txn);
        }
        text += ';';
    }
    return text + '}';
}

std::string describe(method what, const outcome& from) {
    if (from.failed != error::none) {
        return describe(from.failed);
    }
    switch (what) {
    case method::put:
        return describe(*decode<put_response>(from.answer));
    case method::delete_range:
        return describe(*decode<delete_range_response>(from.answer));
    case method::txn:
        return describe(*decode<txn_response>(from.answer));
    default:
        return "done";
    }
}

// ---- reads ----

std::optional<key_value> key_model::find(const bytes& key, std::int64_t at) const {
    const auto found = keys_.find(key);
    const version* newest = nullptr;
    if (found != keys_.end()) {
        for (const version& each : found->second) {
            newest = each.at.revision <= at ? &each : newest;
        }
    }
    if (newest == nullptr || newest->create_revision == 0) {
        return std::nullopt;
    }
    return key_value{
        found->first,
        newest->create_revision,
        newest->at.revision,
        newest->number,
        newest->value,
        newest->lease};
}

std::vector<key_value>
key_model::find_all(bytes_view key, bytes_view range_end, std::int64_t at) const {
    std::vector<key_value> found;
    for (const auto& [name, versions] : keys_) {
        const auto each = is_in(name, key, range_end) ? find(name, at) : std::nullopt;
        if (each) {
            found.push_back(*each);
        }
    }
    return found;
}

std::string key_model::range(const range_request& what) const {
    std::vector<key_value> found =
        find_all(what.key, what.range_end, what.revision > 0 ? what.revision : now());
    range_response response;
    response.count = static_cast<std::int64_t>(found.size());
    const auto limit = static_cast<std::size_t>(std::max<std::int64_t>(what.limit, 0));
    const bool is_filtered = what.min_mod_revision != 0 || what.max_mod_revision != 0 ||
                             what.min_create_revision != 0 || what.max_create_revision != 0;
    if (limit != 0 && what.sort_order == sort_order::none && !is_filtered) {
        found.resize(std::min(found.size(), limit + 1));
    }
    std::erase_if(found, [&](const key_value& each) {
        return (what.max_mod_revision != 0 && each.mod_revision > what.max_mod_revision) ||
               (what.min_mod_revision != 0 && each.mod_revision < what.min_mod_revision) ||
               (what.max_create_revision != 0 && each.create_revision > what.max_create_revision) ||
               (what.min_create_revision != 0 && each.create_revision < what.min_create_revision);
    });
    std::stable_sort(found.begin(), found.end(), [&](const auto& left, const auto& right) {
        return what.sort_order == sort_order::descend ? comes_before(what.sort_target, right, left)
                                                      : comes_before(what.sort_target, left, right);
    });
    if (limit != 0 && found.size() > limit) {
        found.resize(limit);
        response.more = true;
    }
    for (key_value& each : found) {
        each.value = what.keys_only ? bytes_view{} : each.value;
    }
    if (what.count_only) {
        found.clear();
        response.more = false;
    }
    response.kvs = found;
    return describe(response);
}

error key_model::check_revision(std::int64_t asked) const {
    return asked > revision_    ? error::future_revision
           : asked < compacted_ ? error::compacted
                                : error::none;
}

std::string key_model::read(const range_request& what) const {
    const error refused = what.revision > 0 ? check_revision(what.revision) : error::none;
    return refused == error::none ? range(what) : describe(refused);
}

// ---- changes ----

std::string key_model::put(const put_request& what) {
    const bytes key{what.key};
    const auto before = find(key, now());
    put_response response;
    if (what.prev_kv) {
        response.prev_kv = before;
    }
    std::string text = describe(response);
    version next;
    next.at = next_place();
    next.create_revision = before ? before->create_revision : next.at.revision;
    next.number = before ? before->version + 1 : 1;
    next.lease = before && what.ignore_lease ? before->lease : what.lease;
    next.value = before && what.ignore_value ? before->value : what.value;
    events_.push_back({next.at, key, false});
    keys_[key].push_back(std::move(next));
    return text;
}

void key_model::remove(const bytes& key) {
    const change_place at = next_place();
    events_.push_back({at, key, true});
    keys_[key].push_back({at, 0, 0, 0, {}});
}

std::string key_model::remove(const delete_range_request& what) {
    const std::vector<key_value> found = find_all(what.key, what.range_end, now());
    delete_range_response response;
    response.deleted = static_cast<std::int64_t>(found.size());
    response.prev_kvs = what.prev_kv ? found : std::vector<key_value>{};
    std::string text = describe(response);
    std::vector<bytes> names;
    names.reserve(found.size());
    for (const key_value& each : found) {
        names.emplace_back(each.key);
    }
    for (const bytes& each : names) {
        remove(each);
    }
    return text;
}

std::string key_model::revoke(std::int64_t lease) {
    if (leases_.erase(lease) == 0) {
        return describe(error::lease_not_found);
    }
    std::vector<bytes> names;
    for (const key_value& each : find_all({"\0", 1}, {"\0", 1}, revision_)) {
        if (each.lease == lease) {
            names.emplace_back(each.key);
        }
    }
    for (const bytes& each : names) {
        remove(each);
    }
    return "done";
}

std::string key_model::compact(std::int64_t revision) {
    if (revision <= compacted_ || revision > revision_) {
        return describe(revision <= compacted_ ? error::compacted : error::future_revision);
    }
    compacted_ = revision;
    return "done";
}

// ---- Txn ----

bool key_model::holds(const compare& what) const {
    std::vector<key_value> found = find_all(what.key, what.range_end, revision_);
    if (found.empty()) {
        if (what.target == compare_target::value) {
            return false;
        }
        found.emplace_back();
    }
    return std::all_of(found.begin(), found.end(), [&](const key_value& each) {
        switch (what.target) {
        case compare_target::version:
            return compare_values(what.result, each.version, what.version);
        case compare_target::create:
            return compare_values(what.result, each.create_revision, what.create_revision);
        case compare_target::mod:
            return compare_values(what.result, each.mod_revision, what.mod_revision);
        case compare_target::value:
            return compare_values(what.result, each.value, what.value);
        case compare_target::lease:
            return compare_values(what.result, each.lease, what.lease);
        }
        return false;
    });
}

void key_model::decide(const txn_request& txn, decisions& into) const {
    const bool succeeded =
        std::all_of(txn.compare.begin(), txn.compare.end(), [this](const compare& each) {
            return holds(each);
        });
    into[&txn] = succeeded;
    for (const request_op& each : succeeded ? txn.success : txn.failure) {
        if (const auto* nested = std::get_if<txn_request>(&each.request)) {
            decide(*nested, into);
        }
    }
}

error key_model::check_put(const put_request& what, bool checks_lease_first) const {
    const bool lacks_lease = what.lease != 0 && !leases_.contains(what.lease);
    const bool lacks_key =
        (what.ignore_value || what.ignore_lease) && !find(bytes{what.key}, revision_);
    if (lacks_lease && (checks_lease_first || !lacks_key)) {
        return error::lease_not_found;
    }
    return lacks_key ? error::key_not_found : error::none;
}

template <class Check>
error key_model::check_all(const txn_request& txn, const decisions& taken, Check check) const {
    for (const request_op& each : taken.at(&txn) ? txn.success : txn.failure) {
        const auto* nested = std::get_if<txn_request>(&each.request);
        const error refused = nested ? check_all(*nested, taken, check) : check(each);
        if (refused != error::none) {
            return refused;
        }
    }
    return error::none;
}

std::string key_model::run(const txn_request& txn, const decisions& taken) {
    std::string text = taken.at(&txn) ? "success{" : "failure{";
    for (const request_op& each : taken.at(&txn) ? txn.success : txn.failure) {
        if (const auto* nested = std::get_if<txn_request>(&each.request)) {
            text += run(*nested, taken) + ';';
            continue;
        }
        std::string response;
        if (const auto* request = std::get_if<put_request>(&each.request)) {
            response = put(*request);
        } else if (const auto* deletion = std::get_if<delete_range_request>(&each.request)) {
            response = remove(*deletion);
        } else {
            response = range(std::get<range_request>(each.request));
        }
        // The header belongs after the first word.
        const std::size_t word_end = std::min(response.find_first_of(" ["), response.size());
        response.insert(word_end, '@' + std::to_string(now()));
        text += response + ';';
    }
    return text + '}';
}

// ---- orders ----

void key_model::finish() {
    revision_ = now();
    change_count_ = 0;
}

std::string key_model::apply(method what, bytes_view request) {
    std::string text = "done";
    if (what == method::put) {
        const auto read = *decode<put_request>(request);
        const error refused = check_put(read, true);
        text = refused == error::none ? put(read) : describe(refused);
    } else if (what == method::delete_range) {
        text = remove(*decode<delete_range_request>(request));
    } else if (what == method::txn) {
        const auto txn = *decode<txn_request>(request);
        decisions taken;
        decide(txn, taken);
        error refused = check_all(txn, taken, [this](const request_op& each) {
            const auto* put = std::get_if<put_request>(&each.request);
            return put ? check_put(*put, false) : error::none;
        });
        if (refused == error::none) {
            refused = check_all(txn, taken, [this](const request_op& each) {
                const auto* range = std::get_if<range_request>(&each.request);
                return range && range->revision != 0 ? check_revision(range->revision)
                                                     : error::none;
            });
        }
        text = refused == error::none ? run(txn, taken) : describe(refused);
    } else if (what == method::compact) {
        text = compact(decode<compaction_request>(request)->revision);
    } else if (what == method::lease_grant) {
        const bool is_new = leases_.insert(decode<lease_grant_request>(request)->id).second;
        text = is_new ? "done" : describe(error::lease_exists);
    } else if (what == method::lease_revoke) {
        text = revoke(decode<lease_request>(request)->id);
    }
    finish();
    return text;
}

} // namespace conclave::test
