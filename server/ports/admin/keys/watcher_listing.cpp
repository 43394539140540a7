/// Lists the watches that etcd clients have at this server.
#include "server/ports/admin/keys/key_question.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/key_json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

class watcher_listing final : public key_question {
public:
    explicit watcher_listing(key_query asked) : asked_(std::move(asked)) {}

    bool step(const server_view& view, replica::instant /*now*/) override {
        const auto& streams = view.calls().watch_streams();
        const kv::watch_streams& all = view.etcd().key_watches();
        const std::size_t end = row_count_ + rows_per_slice;
        for (auto each = streams.lower_bound(stream_); each != streams.end();
             ++each, ++row_count_) {
            if (std::exchange(stream_, each->first) != each->first) {
                next_id_ = first_id;
            }
            if (row_count_ >= end) {
                return row_count_ > row_count_max;
            }
            if (const kv::watch_stream* const stream = all.find_stream(stream_)) {
                for (auto next = stream->watches.lower_bound(next_id_);
                     next != stream->watches.end();
                     ++next, ++row_count_) {
                    next_id_ = next->first;
                    if (row_count_ >= end) {
                        return row_count_ > row_count_max;
                    }
                    add(next->second, each->second, all.is_behind(next->second));
                }
            }
        }
        is_complete_ = true;
        return true;
    }

    [[nodiscard]] json answer() const override {
        json watchers = json::array();
        for (const auto* const list : {&behind_, &current_}) {
            for (auto each = list->begin();
                 each != list->end() && watchers.size() < asked_.count_max;
                 ++each) {
                watchers.push_back(
                    {{"key", data_json(each->range.key)},
                     {"range_end", data_json(each->range.range_end)},
                     {"is_behind", list == &behind_},
                     {"unsent_bytes", each->unsent}}
                );
                add_client(watchers.back(), each->client);
            }
        }
        return {
            {"watchers", std::move(watchers)},
            {"matching_count", matching_count_},
            {"is_complete", is_complete_}};
    }

private:
    static constexpr std::int64_t first_id = std::numeric_limits<std::int64_t>::min();

    struct watcher {
        kv::watched_range range;
        etcd_client client;
        std::size_t unsent; ///< bytes, of its whole stream
    };

    void add(const kv::watch& found, const etcd_client& client, bool is_behind) {
        constexpr std::size_t key_size_max = 512;
        const bytes_view key = bytes_view{found.range->key}.substr(0, key_size_max);
        const auto matches = [&](bytes_view text) {
            return text.find(asked_.subject) != bytes_view::npos;
        };
        if (!matches(key) && !matches(client.address) && !matches(client.user)) {
            return;
        }
        ++matching_count_;
        std::vector<watcher>& list = is_behind ? behind_ : current_;
        if (list.size() < asked_.count_max) {
            list.push_back(
                {{bytes{key}, found.range->range_end.substr(0, key_size_max)},
                 client,
                 found.stream->unsent}
            );
        }
    }

    key_query asked_;
    kv::call_id stream_;              ///< in which the listing continues
    std::int64_t next_id_ = first_id; ///< of the next watch there
    std::vector<watcher> behind_;     ///< listed first
    std::vector<watcher> current_;
    std::size_t matching_count_ = 0;
    std::size_t row_count_ = 0;
    bool is_complete_ = false;
};

} // namespace

std::shared_ptr<key_question> list_watchers(key_query asked) {
    return std::make_shared<watcher_listing>(std::move(asked));
}

} // namespace conclave::admin
