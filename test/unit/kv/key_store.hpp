/// The state of etcd's keys over tables in memory, with short ways to use it.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/reading.hpp"
#include "server/core/etcd/kv/state/state.hpp"
#include "test/support/memory_tables.hpp"

#include <limits>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace conclave::rows {

inline std::ostream& operator<<(std::ostream& out, const digest& sum) {
    return out << std::hex << sum.high << ':' << sum.low << std::dec;
}

} // namespace conclave::rows

namespace conclave::kv {

inline std::ostream& operator<<(std::ostream& out, error which) {
    return out << status_of(which).text;
}

/// "key=value create/mod/version", and "/lease" if there is one.
inline std::string to_text(const key_value& of) {
    std::string text{of.key};
    text += '=';
    text += of.value;
    text += ' ' + std::to_string(of.create_revision) + '/' + std::to_string(of.mod_revision) + '/' +
            std::to_string(of.version);
    return of.lease == 0 ? text : text + '/' + std::to_string(of.lease);
}

inline std::vector<std::string> to_text(const std::vector<key_value>& keys) {
    std::vector<std::string> texts;
    texts.reserve(keys.size());
    for (const key_value& each : keys) {
        texts.push_back(to_text(each));
    }
    return texts;
}

} // namespace conclave::kv

namespace conclave::test {

using texts = std::vector<std::string>;

inline constexpr std::size_t any_steps = std::numeric_limits<std::size_t>::max();

/// An answer with the bytes that its views belong to.
template <class Message>
struct answer {
    kv::error failed{};
    std::shared_ptr<const bytes> encoded;
    Message content;

    const Message* operator->() const { return &content; }
};

template <class Message>
answer<Message> make_answer(kv::error failed, bytes encoded) {
    answer<Message> made{failed, std::make_shared<const bytes>(std::move(encoded)), {}};
    made.content = *kv::decode<Message>(*made.encoded);
    return made;
}

class key_store {
public:
    explicit key_store(bool is_active = true) {
        open();
        if (is_active) {
            apply(kv::method::begin, {});
        }
    }

    key_store(const key_store&) = delete;
    key_store& operator=(const key_store&) = delete;

    kv::state* operator->() { return keys_.get(); }

    kv::state& operator*() { return *keys_; }

    const memory_tables& tables() const { return tables_; }

    memory_tables& tables() { return tables_; }

    const rows::write_buffer& rows() const { return *rows_; }

    // ---- orders ----

    /// Carries out an order whole.
    kv::outcome apply(kv::method what, bytes_view request) {
        std::size_t steps = any_steps;
        return *keys_->apply(next_zxid(), {1, what, {}, request}, true, steps);
    }

    template <class Response, class Request>
    answer<Response> call(kv::method what, const Request& request) {
        kv::outcome result = apply(what, kv::encode(request));
        return make_answer<Response>(result.failed, std::move(result.answer));
    }

    answer<kv::put_response> put(const kv::put_request& request) {
        return call<kv::put_response>(kv::method::put, request);
    }

    answer<kv::put_response> put(bytes_view key, bytes_view value = {}, std::int64_t lease = 0) {
        return put({.key = key, .value = value, .lease = lease});
    }

    answer<kv::delete_range_response>
    remove(bytes_view key, bytes_view range_end = {}, bool prev_kv = false) {
        return call<kv::delete_range_response>(
            kv::method::delete_range, kv::delete_range_request{key, range_end, prev_kv}
        );
    }

    answer<kv::txn_response> txn(const kv::txn_request& request) {
        return call<kv::txn_response>(kv::method::txn, request);
    }

    kv::error compact(std::int64_t revision) {
        return apply(kv::method::compact, kv::encode(kv::compaction_request{revision})).failed;
    }

    kv::error grant(std::int64_t id, std::int64_t ttl = 60) {
        return apply(kv::method::lease_grant, kv::encode(kv::lease_grant_request{ttl, id})).failed;
    }

    kv::error revoke(std::int64_t id) {
        return apply(kv::method::lease_revoke, kv::encode(kv::lease_request{id})).failed;
    }

    // ---- reads ----

    template <class Response, class Request>
    answer<Response> read(kv::method what, const Request& request) {
        const bytes encoded = kv::encode(request);
        kv::reading reading{*keys_, what, encoded, {}};
        std::size_t steps = any_steps;
        static_cast<void>(reading.work(steps));
        return make_answer<Response>(reading.failed(), reading.take_answer());
    }

    answer<kv::range_response> range(const kv::range_request& request) {
        return read<kv::range_response>(kv::method::range, request);
    }

    /// All keys at a revision, 0 being the newest.
    texts all(std::int64_t revision = 0) {
        const auto found = range({.key = {"\0", 1}, .range_end = {"\0", 1}, .revision = revision});
        return kv::to_text(found->kvs);
    }

    /// The changes from a revision on: "revision.sub put KEY" or "revision.sub delete KEY".
    texts changes(std::int64_t from = 1) {
        texts found;
        keys_->for_each_change({from, 0}, [&](const kv::change& each) {
            found.push_back(
                std::to_string(each.at.revision) + '.' + std::to_string(each.at.sub) +
                (each.type == kv::event_type::put ? " put " : " delete ") + bytes{each.now.key}
            );
            return true;
        });
        return found;
    }

    // ---- checkpoints ----

    void checkpoint() {
        keys_->save();
        tables_.commit(*rows_->freeze());
        rows_->release_frozen();
    }

    /// Continues with what the last checkpoint has.
    void restart() { open(); }

    /// Removes all that compactions have made needless.
    void sweep() {
        std::size_t steps = any_steps;
        keys_->sweep(steps);
    }

    zxid next_zxid() { return last_ = last_.next(); }

private:
    void open() {
        keys_.reset();
        tables_.reopen();
        rows_ = std::make_unique<rows::write_buffer>(tables_);
        keys_ = std::make_unique<kv::state>(*rows_);
    }

    memory_tables tables_;
    std::unique_ptr<rows::write_buffer> rows_;
    std::unique_ptr<kv::state> keys_;
    zxid last_{epoch{1}, 0};
};

// Parts of a Txn, to be written in one line.

inline kv::request_op put_op(const kv::put_request& request) {
    return {request};
}

inline kv::request_op range_op(const kv::range_request& request) {
    return {request};
}

inline kv::request_op delete_op(const kv::delete_range_request& request) {
    return {request};
}

inline kv::request_op txn_op(kv::txn_request request) {
    return {std::move(request)};
}

} // namespace conclave::test
