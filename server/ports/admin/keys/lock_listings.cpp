/// Lists locks and elections of etcd clients. A contender has the key NAME/LEASE, and the oldest
/// key below NAME/ owns it.
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/kv/state/inspection.hpp"
#include "server/ports/admin/keys/key_question.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/key_json.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// Bytes of a value that are shown, and of a key that is recognized as that of a lock.
constexpr std::size_t contender_text_max = 1024;

struct key_contender {
    bytes key;
    bytes identifier; ///< the beginning of its value
    std::int64_t create_revision = 0;
    lease_facts lease;

    [[nodiscard]] json to_json() const {
        json written = lease_json(lease);
        written["key"] = data_json(key);
        written["identifier"] = identifier.empty() ? json(nullptr) : data_json(identifier);
        written["create_revision"] = create_revision;
        return written;
    }
};

/// The oldest contenders for one name.
struct key_queue {
    std::vector<key_contender> oldest;
    std::size_t count = 0;

    /// @return the work that it took, in rows
    std::size_t
    add(const kv::key_value& found, std::size_t kept, const server_view& view, replica::instant now
    ) {
        constexpr std::size_t rows_per_contender = 10;
        constexpr std::size_t bytes_per_row = 1024;
        ++count;
        const auto place = std::ranges::upper_bound(
            oldest, found.create_revision, {}, &key_contender::create_revision
        );
        if (place == oldest.end() && oldest.size() == kept) {
            return 1;
        }
        const bytes_view value =
            kv::inspection{view.etcd().keys()}.find(found.key).value_or(found).value;
        oldest.insert(
            place,
            {bytes{found.key.substr(0, contender_text_max)},
             bytes{value.substr(0, contender_text_max)},
             found.create_revision,
             facts_of_lease(view, kv::lease_id{found.lease}, now)}
        );
        oldest.resize(std::min(oldest.size(), kept));
        return rows_per_contender + value.size() / bytes_per_row;
    }
};

/// Finds locks by the keys of all leases, which are usually far fewer than all keys.
class key_lock_listing final : public key_question {
public:
    explicit key_lock_listing(key_query asked) : asked_(std::move(asked)) {}

    bool step(const server_view& view, replica::instant now) override {
        constexpr std::size_t rows_per_lease = 4;
        const kv::inspection keys{view.etcd().keys()};
        for (const std::size_t end = row_count_ + rows_per_slice; row_count_ < end;
             row_count_ += rows_per_lease) {
            if (!next_) {
                const std::optional<kv::lease_id> following = keys.leases().next_after(lease_);
                if (!following) {
                    return true;
                }
                lease_ = *following;
            }
            const bytes from = std::exchange(next_, std::nullopt).value_or("");
            const bytes suffix = fmt::format("/{:x}", lease_.value);
            keys.leases().for_each_key(lease_, from, [&](bytes_view key) {
                if (row_count_++ >= end) {
                    next_ = key;
                } else if (key.ends_with(suffix) && key.size() <= contender_text_max) {
                    add(key, view, now);
                }
                return !next_;
            });
        }
        is_complete_ = is_complete_ && row_count_ < row_count_max;
        return row_count_ >= row_count_max;
    }

    [[nodiscard]] json answer() const override {
        json locks = json::array();
        for (const auto& [name, queue] : queues_) {
            // After a stop, an older contender may be among the leases that were not read.
            locks.push_back(
                {{"name", data_json(name)},
                 {"holder",
                  row_count_ >= row_count_max ? json(nullptr) : queue.oldest.front().to_json()},
                 {"waiter_count", queue.count - 1}}
            );
        }
        return {{"locks", std::move(locks)}, {"is_complete", is_complete_}};
    }

private:
    void add(bytes_view key, const server_view& view, replica::instant now) {
        if (const auto found = kv::inspection{view.etcd().keys()}.find(key)) {
            row_count_ += queues_[bytes{key.substr(0, key.rfind('/'))}].add(*found, 1, view, now);
        }
        if (queues_.size() > asked_.count_max) {
            queues_.erase(std::prev(queues_.end()));
            is_complete_ = false;
        }
    }

    key_query asked_;
    kv::lease_id lease_;
    std::optional<bytes> next_; ///< the first key of that lease that was not read
    std::map<bytes, key_queue> queues_;
    std::size_t row_count_ = 0;
    bool is_complete_ = true;
};

/// A busy lock leaves a deleted key for each earlier owner until a compaction, so this reads more
/// rows than other questions.
class key_contender_listing final : public key_question {
public:
    explicit key_contender_listing(key_query asked)
        : asked_(std::move(asked)), next_(asked_.subject + '/') {}

    bool step(const server_view& view, replica::instant now) override {
        const bytes prefix = asked_.subject + '/';
        const bytes from = *std::exchange(next_, std::nullopt);
        const std::size_t end = row_count_ + rows_per_slice;
        kv::inspection{view.etcd().keys()}.for_each_key(
            from,
            [&](bytes_view key, const std::optional<kv::key_value>& found) {
                if (!key.starts_with(prefix)) {
                    return false;
                }
                if (row_count_ >= end) {
                    next_ = key;
                    return false;
                }
                row_count_ += found ? queue_.add(*found, asked_.count_max, view, now) : 1;
                return true;
            }
        );
        return !next_ || row_count_ > 10 * row_count_max;
    }

    [[nodiscard]] json answer() const override {
        json contenders = json::array();
        for (std::size_t at = 0; !next_ && at < queue_.oldest.size(); ++at) {
            contenders.push_back(queue_.oldest[at].to_json());
        }
        return {
            {"answer", sentence()},
            {"contenders", std::move(contenders)},
            {"contender_count", queue_.count},
            {"is_complete", !next_}};
    }

private:
    [[nodiscard]] bytes sentence() const {
        const bytes name = kv::key_text(asked_.subject);
        if (next_) {
            return fmt::format(
                "the holder is not known: {}/ has too many keys; a compaction removes the deleted "
                "ones",
                name
            );
        }
        if (queue_.oldest.empty()) {
            return fmt::format("lock {0} is free: there is no key below {0}/", name);
        }
        const key_contender& holder = queue_.oldest.front();
        if (holder.lease.id == kv::lease_id{}) {
            return fmt::format(
                "lock {} is blocked by the key {}, which has no lease and never expires",
                name,
                kv::key_text(holder.key)
            );
        }
        const bytes& address = holder.lease.client.address;
        return fmt::format(
            "lock {} is held by {}{}; waiting: {}",
            name,
            holder.identifier.empty() ? "lease " + kv::lease_text(holder.lease.id)
                                      : text::printable(holder.identifier),
            address.empty() ? "" : " at " + address,
            queue_.count - 1
        );
    }

    key_query asked_;
    std::optional<bytes> next_; ///< nothing: all keys were read
    key_queue queue_;
    std::size_t row_count_ = 0;
};

} // namespace

std::shared_ptr<key_question> list_key_locks(key_query asked) {
    return std::make_shared<key_lock_listing>(std::move(asked));
}

std::shared_ptr<key_question> list_key_contenders(key_query asked) {
    return std::make_shared<key_contender_listing>(std::move(asked));
}

} // namespace conclave::admin
