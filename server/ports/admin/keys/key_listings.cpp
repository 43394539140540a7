/// Lists keys as a tree, counts them, and lists the history of one key.
#include "server/core/etcd/kv/state/inspection.hpp"
#include "server/ports/admin/keys/key_question.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/key_json.hpp"

#include <conclave/text.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstring>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// A long key counts as one more row for each so many bytes.
constexpr std::size_t key_size_per_row = 256;

/// Lists the keys with a prefix. Those that have a further slash are one entry, a folder, and all
/// but the first are skipped. A search has no folders, and lists the keys that match.
class folder_listing final : public key_question {
public:
    explicit folder_listing(key_query asked)
        : asked_(std::move(asked)), next_(std::max(asked_.subject, asked_.from)) {}

    bool step(const server_view& view, replica::instant /*now*/) override {
        constexpr std::size_t rows_per_seek = 10;
        const std::size_t end = row_count_ + rows_per_slice;
        for (; next_ && !is_full() && row_count_ < end; row_count_ += rows_per_seek) {
            const bytes from = *std::exchange(next_, std::nullopt);
            kv::inspection{view.etcd().keys()}.for_each_key(
                from,
                [&](bytes_view key, const std::optional<kv::key_value>& found) {
                    if (!key.starts_with(asked_.subject)) {
                        return false;
                    }
                    if (is_full() || row_count_++ >= end) {
                        next_ = key;
                        return false;
                    }
                    row_count_ += key.size() / key_size_per_row;
                    return (!found && !asked_.includes_deleted) || !matches(key) ||
                           add(key, !found);
                }
            );
        }
        return !next_ || is_full();
    }

    [[nodiscard]] json answer() const override {
        json entries = json::array();
        for (const auto& [key, type] : entries_) {
            entries.push_back({{"key", data_json(key)}, {"type", type}});
        }
        return {{"entries", std::move(entries)}, {"next_from", data_json(next_)}};
    }

private:
    [[nodiscard]] bool is_full() const {
        return entries_.size() == asked_.count_max || size_ > page_size_max ||
               row_count_ > row_count_max;
    }

    /// With `find`, the cost could be the product of both sizes.
    [[nodiscard]] bool matches(bytes_view key) const {
        if (!asked_.search) {
            return true;
        }
        const bytes lower = text::lower_case(key);
        const bytes& part = *asked_.search;
        return ::memmem(lower.data(), lower.size(), part.data(), part.size()) != nullptr;
    }

    /// @return false if the listing continues at `next_`
    bool add(bytes_view key, bool is_deleted) {
        const std::size_t slash = key.find('/', asked_.subject.size());
        size_ += key.size();
        if (slash == bytes_view::npos || asked_.search) {
            entries_.emplace_back(key, is_deleted ? "deleted" : "key");
            return true;
        }
        entries_.emplace_back(key.substr(0, slash + 1), "folder");
        next_ = entries_.back().first;
        ++next_->back();
        return false;
    }

    key_query asked_;
    std::optional<bytes> next_;                         ///< nothing: no more keys have the prefix
    std::vector<std::pair<bytes, bytes_view>> entries_; ///< key and type
    std::size_t size_ = 0;
    std::size_t row_count_ = 0;
};

/// Counts the keys with a prefix, and adds up the sizes of these keys and their current values. The
/// state has no totals by prefix, so this reads one row for each key.
class prefix_count final : public key_question {
public:
    explicit prefix_count(const key_query& asked)
        : prefix_(asked.subject), next_(std::max(asked.subject, asked.from)) {}

    bool step(const server_view& view, replica::instant /*now*/) override {
        const std::size_t end = row_count_ + rows_per_slice;
        const bytes from = std::exchange(next_, std::nullopt).value();
        kv::inspection{view.etcd().keys()}.for_each_size(
            from,
            [&](bytes_view key, std::optional<std::size_t> value_size) {
                if (!key.starts_with(prefix_)) {
                    return false;
                }
                if (row_count_ >= end) {
                    next_ = key;
                    return false;
                }
                row_count_ += 1 + key.size() / key_size_per_row;
                if (value_size) {
                    ++key_count_;
                    size_ += key.size() + *value_size;
                }
                return true;
            }
        );
        return !next_ || row_count_ >= row_count_max;
    }

    [[nodiscard]] json answer() const override {
        return {
            {"entries", json::array()},
            {"next_from", data_json(next_)},
            {"key_count", key_count_},
            {"size_bytes", size_}};
    }

private:
    bytes prefix_;
    std::optional<bytes> next_; ///< nothing: no more keys have the prefix
    std::size_t key_count_ = 0;
    std::size_t size_ = 0;
    std::size_t row_count_ = 0;
};

/// Lists the changes of a key, the newest first. A slice finds one, which takes up to some hundred
/// rows.
class history_listing final : public key_question {
public:
    explicit history_listing(key_query asked) : asked_(std::move(asked)) {}

    bool step(const server_view& view, replica::instant /*now*/) override {
        const kv::state& keys = view.etcd().keys();
        const auto found = kv::inspection{keys}.change_before(asked_.subject, asked_.before);
        compacted_ = keys.compacted();
        has_more_ = found.has_value();
        if (!found || changes_.size() == asked_.count_max || size_ > page_size_max) {
            return true;
        }
        changes_.push_back(
            {found->create_revision,
             found->mod_revision,
             found->version,
             kv::lease_id{found->lease},
             found->version == 0 ? std::nullopt : std::optional<bytes>{found->value}}
        );
        size_ += found->value.size();
        asked_.before = found->mod_revision;
        return false;
    }

    [[nodiscard]] json answer() const override {
        json changes = json::array();
        for (const change& each : changes_) {
            changes.push_back(
                {{"mod_revision", each.mod_revision},
                 {"create_revision", each.create_revision},
                 {"version", each.version},
                 {"lease_id", lease_id_json(each.lease)},
                 {"value", data_json(each.value)}}
            );
        }
        return {
            {"changes", std::move(changes)},
            {"next_before", has_more_ ? json(asked_.before) : json(nullptr)},
            {"compacted_revision", compacted_}};
    }

private:
    struct change {
        std::int64_t create_revision;
        std::int64_t mod_revision;
        std::int64_t version;
        kv::lease_id lease;
        std::optional<bytes> value; ///< nothing: a deletion
    };

    key_query asked_;
    std::vector<change> changes_;
    std::size_t size_ = 0;
    std::int64_t compacted_ = 0;
    bool has_more_ = false;
};

} // namespace

std::shared_ptr<key_question> list_folder(key_query asked) {
    if (asked.is_count_only) {
        return std::make_shared<prefix_count>(asked);
    }
    return std::make_shared<folder_listing>(std::move(asked));
}

std::shared_ptr<key_question> list_history(key_query asked) {
    return std::make_shared<history_listing>(std::move(asked));
}

} // namespace conclave::admin
