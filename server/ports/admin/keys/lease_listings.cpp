/// Lists leases, the keys of one lease, and the leases that have expired.
#include "server/core/etcd/kv/state/inspection.hpp"
#include "server/ports/admin/keys/key_question.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/key_json.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// A lease and some of its keys.
struct lease_page {
    lease_facts lease;
    std::vector<bytes> keys{};
    std::optional<bytes> next = bytes{}; ///< the first key that is missing
    std::size_t size = 0;

    /// Adds keys until there are so many. Precondition: some are missing.
    void fill(const kv::lease_table& from, std::size_t count) {
        const bytes first = *std::exchange(next, std::nullopt);
        from.for_each_key(lease.id, first, [&](bytes_view key) {
            if (keys.size() == count || size > key_question::page_size_max) {
                next = key;
            } else {
                keys.emplace_back(key);
            }
            size += key.size();
            return !next;
        });
    }

    [[nodiscard]] json to_json() const {
        json written = lease_json(lease);
        written["keys"] = key_list_json(keys);
        written["next_from"] = data_json(next);
        return written;
    }
};

class lease_listing final : public key_question {
public:
    explicit lease_listing(key_query asked) : asked_(std::move(asked)) {}

    bool step(const server_view& view, replica::instant now) override {
        constexpr std::size_t keys_per_lease = 3;
        constexpr std::size_t leases_per_slice = 20;
        const kv::lease_table& table = kv::inspection{view.etcd().keys()}.leases();
        for (std::size_t count = 0; count < leases_per_slice; ++count) {
            const std::optional<kv::lease_id> found = table.next_after(asked_.lease);
            has_more_ = found.has_value();
            if (!found || leases_.size() == asked_.count_max || size_ > page_size_max) {
                return true;
            }
            asked_.lease = *found;
            leases_.push_back({facts_of_lease(view, *found, now)});
            leases_.back().fill(table, keys_per_lease);
            size_ += leases_.back().size;
        }
        return false;
    }

    [[nodiscard]] json answer() const override {
        json leases = json::array();
        for (const lease_page& each : leases_) {
            leases.push_back(each.to_json());
        }
        return {
            {"leases", std::move(leases)},
            {"next_after", has_more_ ? lease_id_json(asked_.lease) : json(nullptr)}};
    }

private:
    key_query asked_;
    std::vector<lease_page> leases_;
    std::size_t size_ = 0;
    bool has_more_ = false;
};

class lease_key_listing final : public key_question {
public:
    explicit lease_key_listing(key_query asked) : asked_(std::move(asked)) {
        page_.next = asked_.from;
    }

    bool step(const server_view& view, replica::instant now) override {
        page_.lease = facts_of_lease(view, asked_.lease, now);
        page_.fill(
            kv::inspection{view.etcd().keys()}.leases(),
            std::min(asked_.count_max, page_.keys.size() + rows_per_slice)
        );
        return !page_.next || page_.keys.size() == asked_.count_max || page_.size > page_size_max;
    }

    [[nodiscard]] json answer() const override { return page_.to_json(); }

    [[nodiscard]] bytes_view absence() const override {
        return page_.lease.ttl_s == 0 ? "no such lease; it may have expired" : "";
    }

private:
    key_query asked_;
    lease_page page_;
};

class expired_lease_listing final : public key_question {
public:
    explicit expired_lease_listing(key_query asked) : asked_(std::move(asked)) {}

    bool step(const server_view& view, replica::instant now) override {
        const etcd::expired_leases& seen = view.etcd().expired();
        const auto& kept = seen.newest();
        for (auto each = kept.rbegin(); each != kept.rend() && leases_.size() < asked_.count_max;
             ++each) {
            const etcd_client* const client = view.calls().client_of(each->lease.id);
            leases_.emplace_back(*each, client == nullptr ? etcd_client{} : *client);
        }
        count_ = seen.count();
        now_wall_ms_ = now.wall_ms;
        return true;
    }

    [[nodiscard]] json answer() const override {
        json leases = json::array();
        for (const auto& [each, client] : leases_) {
            leases.push_back(
                {{"lease_id", lease_id_json(each.lease.id)},
                 {"ttl_s", each.lease.ttl},
                 {"age_ms", now_wall_ms_ - each.wall_ms},
                 {"keys", key_list_json(each.keys)},
                 {"has_more_keys", each.has_more_keys}}
            );
            add_client(leases.back(), client);
        }
        return {
            {"answer",
             fmt::format(
                 "leases that were not renewed within their time to live, since the start of this "
                 "server: {}",
                 count_
             )},
            {"leases", std::move(leases)}};
    }

private:
    key_query asked_;
    std::vector<std::pair<etcd::expired_lease, etcd_client>> leases_;
    std::int64_t count_ = 0;
    std::int64_t now_wall_ms_ = 0;
};

} // namespace

std::shared_ptr<key_question> list_leases(key_query asked) {
    return std::make_shared<lease_listing>(std::move(asked));
}

std::shared_ptr<key_question> list_lease_keys(key_query asked) {
    return std::make_shared<lease_key_listing>(std::move(asked));
}

std::shared_ptr<key_question> list_expired_leases(key_query asked) {
    return std::make_shared<expired_lease_listing>(std::move(asked));
}

} // namespace conclave::admin
