/// Messages of etcd's service KV.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

#include <utility>

namespace conclave::kv {

enum class sort_order : std::int32_t { none, ascend, descend };

constexpr auto names_of(sort_order /*of*/) {
    return std::array<bytes_view, 3>{"NONE", "ASCEND", "DESCEND"};
}

enum class sort_target : std::int32_t { key, version, create, mod, value };

constexpr auto names_of(sort_target /*of*/) {
    return std::array<bytes_view, 5>{"KEY", "VERSION", "CREATE", "MOD", "VALUE"};
}

struct range_request {
    bytes_view key{};
    bytes_view range_end{};
    std::int64_t limit{};
    std::int64_t revision{};
    kv::sort_order sort_order{};
    kv::sort_target sort_target{};
    bool serializable{};
    bool keys_only{};
    bool count_only{};
    std::int64_t min_mod_revision{};
    std::int64_t max_mod_revision{};
    std::int64_t min_create_revision{};
    std::int64_t max_create_revision{};

    static void fields(auto& archive, auto& message) {
        archive(1, "key", message.key);
        archive(2, "range_end", message.range_end);
        archive(3, "limit", message.limit);
        archive(4, "revision", message.revision);
        archive(5, "sort_order", message.sort_order);
        archive(6, "sort_target", message.sort_target);
        archive(7, "serializable", message.serializable);
        archive(8, "keys_only", message.keys_only);
        archive(9, "count_only", message.count_only);
        archive(10, "min_mod_revision", message.min_mod_revision);
        archive(11, "max_mod_revision", message.max_mod_revision);
        archive(12, "min_create_revision", message.min_create_revision);
        archive(13, "max_create_revision", message.max_create_revision);
    }

    friend bool operator==(const range_request&, const range_request&) = default;
};

struct range_response {
    std::optional<response_header> header{};
    std::vector<key_value> kvs{};
    bool more{};
    std::int64_t count{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "kvs", message.kvs);
        archive(3, "more", message.more);
        archive(4, "count", message.count);
    }

    friend bool operator==(const range_response&, const range_response&) = default;
};

struct put_request {
    bytes_view key{};
    bytes_view value{};
    std::int64_t lease{};
    bool prev_kv{};
    bool ignore_value{};
    bool ignore_lease{};

    static void fields(auto& archive, auto& message) {
        archive(1, "key", message.key);
        archive(2, "value", message.value);
        archive(3, "lease", message.lease);
        archive(4, "prev_kv", message.prev_kv);
        archive(5, "ignore_value", message.ignore_value);
        archive(6, "ignore_lease", message.ignore_lease);
    }

    friend bool operator==(const put_request&, const put_request&) = default;
};

struct put_response {
    std::optional<response_header> header{};
    std::optional<key_value> prev_kv{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "prev_kv", message.prev_kv);
    }

    friend bool operator==(const put_response&, const put_response&) = default;
};

struct delete_range_request {
    bytes_view key{};
    bytes_view range_end{};
    bool prev_kv{};

    static void fields(auto& archive, auto& message) {
        archive(1, "key", message.key);
        archive(2, "range_end", message.range_end);
        archive(3, "prev_kv", message.prev_kv);
    }

    friend bool operator==(const delete_range_request&, const delete_range_request&) = default;
};

struct delete_range_response {
    std::optional<response_header> header{};
    std::int64_t deleted{};
    std::vector<key_value> prev_kvs{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "deleted", message.deleted);
        archive(3, "prev_kvs", message.prev_kvs);
    }

    friend bool operator==(const delete_range_response&, const delete_range_response&) = default;
};

enum class compare_result : std::int32_t { equal, greater, less, not_equal };

constexpr auto names_of(compare_result /*of*/) {
    return std::array<bytes_view, 4>{"EQUAL", "GREATER", "LESS", "NOT_EQUAL"};
}

enum class compare_target : std::int32_t { version, create, mod, value, lease };

constexpr auto names_of(compare_target /*of*/) {
    return std::array<bytes_view, 5>{"VERSION", "CREATE", "MOD", "VALUE", "LEASE"};
}

/// The value to compare with is a oneof in etcd. A field that was not sent reads as 0 or empty, as
/// it does there, so that it needs no variant here.
struct compare {
    compare_result result{};
    compare_target target{};
    bytes_view key{};
    std::int64_t version{};
    std::int64_t create_revision{};
    std::int64_t mod_revision{};
    bytes_view value{};
    std::int64_t lease{};
    bytes_view range_end{};

    static void fields(auto& archive, auto& message) {
        archive(1, "result", message.result);
        archive(2, "target", message.target);
        archive(3, "key", message.key);
        archive(4, "version", message.version);
        archive(5, "create_revision", message.create_revision);
        archive(6, "mod_revision", message.mod_revision);
        archive(7, "value", message.value);
        archive(8, "lease", message.lease);
        archive(64, "range_end", message.range_end);
    }

    friend bool operator==(const compare&, const compare&) = default;
};

/// A vector whose element type may be defined later. For a member that is a plain vector with the
/// initializer `{}`, clang 14 needs the definition first.
template <class Element>
struct recursive_vector : std::vector<Element> {
    using std::vector<Element>::vector;

    recursive_vector() noexcept {} // NOLINT(modernize-use-equals-default): that is a plain vector

    recursive_vector(std::vector<Element> from) : std::vector<Element>(std::move(from)) {}
};

struct request_op;

struct txn_request {
    std::vector<kv::compare> compare{};
    recursive_vector<request_op> success{};
    recursive_vector<request_op> failure{};

    static void fields(auto& archive, auto& message) {
        archive(1, "compare", message.compare);
        archive(2, "success", message.success);
        archive(3, "failure", message.failure);
    }
};

struct request_op {
    std::variant<std::monostate, range_request, put_request, delete_range_request, txn_request>
        request{};

    static void fields(auto& archive, auto& message) {
        archive(1, "request_range", one_of<range_request>(message.request));
        archive(2, "request_put", one_of<put_request>(message.request));
        archive(3, "request_delete_range", one_of<delete_range_request>(message.request));
        archive(4, "request_txn", one_of<txn_request>(message.request));
    }
};

struct response_op;

struct txn_response {
    std::optional<response_header> header{};
    bool succeeded{};
    recursive_vector<response_op> responses{};

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "succeeded", message.succeeded);
        archive(3, "responses", message.responses);
    }
};

struct response_op {
    std::variant<std::monostate, range_response, put_response, delete_range_response, txn_response>
        response{};

    static void fields(auto& archive, auto& message) {
        archive(1, "response_range", one_of<range_response>(message.response));
        archive(2, "response_put", one_of<put_response>(message.response));
        archive(3, "response_delete_range", one_of<delete_range_response>(message.response));
        archive(4, "response_txn", one_of<txn_response>(message.response));
    }
};

struct compaction_request {
    std::int64_t revision{};
    bool physical{};

    static void fields(auto& archive, auto& message) {
        archive(1, "revision", message.revision);
        archive(2, "physical", message.physical);
    }

    friend bool operator==(const compaction_request&, const compaction_request&) = default;
};

} // namespace conclave::kv
