/// Messages of etcd's service Watch.
#pragma once

#include "server/core/etcd/kv/messages/messages.hpp"

namespace conclave::kv {

enum class watch_filter : std::int32_t { no_put, no_delete };

constexpr auto names_of(watch_filter /*of*/) {
    return std::array<bytes_view, 2>{"NOPUT", "NODELETE"};
}

struct watch_create_request {
    bytes_view key;
    bytes_view range_end;
    std::int64_t start_revision{};
    bool progress_notify{};
    std::vector<watch_filter> filters;
    bool prev_kv{};
    std::int64_t watch_id{};
    bool fragment{};

    static void fields(auto& archive, auto& message) {
        archive(1, "key", message.key);
        archive(2, "range_end", message.range_end);
        archive(3, "start_revision", message.start_revision);
        archive(4, "progress_notify", message.progress_notify);
        archive(5, "filters", message.filters);
        archive(6, "prev_kv", message.prev_kv);
        archive(7, "watch_id", message.watch_id);
        archive(8, "fragment", message.fragment);
    }
};

struct watch_cancel_request {
    std::int64_t watch_id{};

    static void fields(auto& archive, auto& message) { archive(1, "watch_id", message.watch_id); }
};

struct watch_progress_request {
    static void fields(auto& /*archive*/, auto& /*message*/) {}
};

struct watch_request {
    std::variant<std::monostate, watch_create_request, watch_cancel_request, watch_progress_request>
        request;

    static void fields(auto& archive, auto& message) {
        archive(1, "create_request", one_of<watch_create_request>(message.request));
        archive(2, "cancel_request", one_of<watch_cancel_request>(message.request));
        archive(3, "progress_request", one_of<watch_progress_request>(message.request));
    }
};

struct watch_response {
    std::optional<response_header> header;
    std::int64_t watch_id{};
    bool created{};
    bool canceled{};
    std::int64_t compact_revision{};
    text_view cancel_reason;
    bool fragment{};
    std::vector<event> events;

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(2, "watch_id", message.watch_id);
        archive(3, "created", message.created);
        archive(4, "canceled", message.canceled);
        archive(5, "compact_revision", message.compact_revision);
        archive(6, "cancel_reason", message.cancel_reason);
        archive(7, "fragment", message.fragment);
        archive(11, "events", message.events);
    }
};

} // namespace conclave::kv
