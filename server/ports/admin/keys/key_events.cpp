/// Streams the changes of the keys with a prefix as server-sent events.
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/admin/keys/local_call.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/pretty_json.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <limits>
#include <span>

namespace conclave::admin {

namespace {

/// A place in the history, and the id of an event: "7" is after revision 7, and "7.2" two events
/// later, in the middle of revision 8.
struct key_event_id {
    std::int64_t revision = 0;
    std::uint64_t further_count = 0;

    [[nodiscard]] static std::optional<key_event_id> parse(bytes_view written) {
        const std::size_t dot = written.find('.');
        const auto whole = text::to_number<std::int64_t>(written.substr(0, dot));
        const auto further =
            text::to_number<std::uint64_t>(dot == bytes_view::npos ? "0" : written.substr(dot + 1));
        if (!whole || !further || *whole < 0 ||
            *whole == std::numeric_limits<std::int64_t>::max()) {
            return std::nullopt;
        }
        return key_event_id{*whole, *further};
    }

    [[nodiscard]] bytes line() const {
        return further_count == 0 ? fmt::format("id: {}\n", revision)
                                  : fmt::format("id: {}.{}\n", revision, further_count);
    }

    friend auto operator<=>(const key_event_id&, const key_event_id&) = default;
};

/// A `kv::watch_response` whose events stay encoded: it may have a hundred thousand.
struct watch_answer {
    std::optional<kv::response_header> header;
    bool created{};
    bool canceled{};
    std::int64_t compact_revision{};
    bool fragment{};
    std::vector<bytes_view> events;

    static void fields(auto& archive, auto& message) {
        archive(1, "header", message.header);
        archive(3, "created", message.created);
        archive(4, "canceled", message.canceled);
        archive(5, "compact_revision", message.compact_revision);
        archive(7, "fragment", message.fragment);
        archive(11, "events", message.events);
    }
};

bytes key_change_message(key_event_id id, const kv::event& of) {
    const kv::key_value& changed = of.kv.value();
    nlohmann::ordered_json data{
        {"key", data_json(bytes{changed.key})}, {"revision", changed.mod_revision}};
    bytes_view name = "deleted";
    if (of.type == kv::event_type::put) {
        name = changed.version == 1 ? "created" : "changed";
        data["value"] = data_json(bytes{changed.value});
    }
    return fmt::format("{}event: {}\ndata: {}\n\n", id.line(), name, compact(data));
}

class key_watch final : public local_call {
public:
    key_watch(local_calls& all, const routed_request& asked, std::optional<key_event_id> resumed)
        : local_call(all, asked), start_(resumed) {}

private:
    static constexpr bytes_view event_stream = "text/event-stream";
    static constexpr std::chrono::seconds progress_interval{15};

    void on_message(bytes_view message) override {
        auto answer = kv::decode<watch_answer>(message).value();
        const key_event_id newest{answer.header.value().revision};
        if (answer.compact_revision != 0) {
            reset_to({answer.compact_revision - 1});
        } else if (answer.canceled) { // the limit of watches is reached
            finish(kv::error::too_many_requests);
        } else if (answer.created) {
            on_created(newest);
        } else if (answer.events.empty()) {
            stream(event_stream, newest.line() + "\n");
        } else {
            answer_ = std::move(answer);
            unsent_ = answer_.events;
        }
    }

    void on_created(key_event_id newest) {
        start_ = start_.value_or(newest);
        if (*start_ > newest) { // the reader knows another history, as after a restore
            return reset_to(newest);
        }
        notify("ready", *start_);
        ask_for_progress();
    }

    /// A revision may continue in the next fragment, so only a whole answer ends one for certain.
    bool try_stream_more() override {
        constexpr std::size_t part_size = std::size_t{8} << 10U; // before the translation
        if (unsent_.empty()) {
            return false;
        }
        bytes text;
        for (std::size_t size = 0; size < part_size && !unsent_.empty();
             unsent_ = unsent_.subspan(1)) {
            size += unsent_.front().size();
            const auto each = kv::decode<kv::event>(unsent_.front()).value();
            const std::int64_t revision = each.kv.value().mod_revision;
            place_ = std::max(place_, key_event_id{revision - 1});
            ++place_.further_count;
            if (place_ > *start_) {
                const bool is_last = unsent_.size() == 1 && !answer_.fragment;
                text += key_change_message(is_last ? key_event_id{revision} : place_, each);
            }
        }
        stream(event_stream, text);
        return true;
    }

    /// The answers keep proxies from closing an idle stream, and its id from being compacted.
    void ask_for_progress() {
        after(progress_interval, [this] {
            send(kv::encode(kv::watch_request{kv::watch_progress_request{}}));
            ask_for_progress();
        });
    }

    void reset_to(key_event_id next) {
        notify("reset", next);
        finish(kv::error::compacted);
    }

    void notify(bytes_view name, key_event_id id) {
        stream(
            event_stream,
            fmt::format("{}event: {}\ndata: {{\"revision\":{}}}\n\n", id.line(), name, id.revision)
        );
    }

    [[nodiscard]] std::optional<bytes> last_part(kv::error /*end*/) const override {
        return "event: end\ndata: {}\n\n";
    }

    std::optional<key_event_id> start_; ///< the reader gets the events after it
    key_event_id place_;                ///< after the last event of the service
    watch_answer answer_;
    std::span<const bytes_view> unsent_; ///< of its events
};

/// A linearizable read. Without it, a member that lags would take an id for that of another
/// history.
class key_barrier final : public local_call {
public:
    key_barrier(local_calls& all, const routed_request& asked, std::function<void()> then)
        : local_call(all, asked), then_(std::move(then)) {}

private:
    void on_message(bytes_view /*message*/) override {
        close();
        then_();
    }

    std::function<void()> then_;
};

void begin_key_watch(
    local_calls& calls, const routed_request& asked, std::optional<key_event_id> resumed
) {
    const prefix_range keys{asked.asked()};
    kv::watch_create_request watch;
    watch.key = keys.key;
    watch.range_end = keys.range_end;
    watch.start_revision = resumed ? resumed->revision + 1 : 0;
    watch.fragment = true;
    std::make_shared<key_watch>(calls, asked, resumed)
        ->begin(kv::method::watch, kv::encode(kv::watch_request{watch}));
}

void watch_keys(local_calls& calls, const routed_request& asked) {
    const bytes_view last_id = asked.asked().field("last-event-id");
    const std::optional<key_event_id> resumed = key_event_id::parse(last_id);
    if (!resumed && !last_id.empty()) {
        return asked.exchange->respond(
            problem(400, "the header Last-Event-ID must be the id of an event, or a revision")
        );
    }
    if (!resumed) {
        return begin_key_watch(calls, asked, std::nullopt);
    }
    const kv::range_request any{.key = "/", .count_only = true};
    std::make_shared<key_barrier>(
        calls, asked, std::bind_front(begin_key_watch, std::ref(calls), asked, resumed)
    )
        ->begin(kv::method::range, kv::encode(any));
}

} // namespace

void add_key_event_route(route_table& to, local_calls& calls) {
    const auto serve = std::bind_front(watch_keys, std::ref(calls));
    to.add({"GET", "/v1/key-events", operation::read_status, serve});
}

} // namespace conclave::admin
