/// A hash table that grows without a long pause.
#pragma once

#include <conclave/types.hpp>

#include <array>
#include <limits>
#include <numeric>
#include <unordered_map>

namespace conclave::rows {

/// Standard hash tables that share the keys by their hashes. One table of a million keys would
/// take 100 ms to grow.
template <class Table>
class hash_segments {
public:
    static constexpr unsigned bit_count = 6;
    static constexpr std::size_t count = std::size_t{1} << bit_count;

    /// Segments fill evenly, so they would all grow at the same time with equal load factors.
    explicit hash_segments(const Table& empty = {}, float load_factor_min = 1) {
        float load_factor = load_factor_min;
        for (Table& each : tables_) {
            each = empty;
            each.max_load_factor(load_factor);
            load_factor += load_factor_min / count;
        }
    }

    [[nodiscard]] Table& of(std::size_t hash) { return tables_[hash >> shift]; }

    [[nodiscard]] const Table& of(std::size_t hash) const { return tables_[hash >> shift]; }

    [[nodiscard]] std::array<Table, count>& all() { return tables_; }

    [[nodiscard]] const std::array<Table, count>& all() const { return tables_; }

private:
    static constexpr unsigned shift = std::numeric_limits<std::size_t>::digits - bit_count;

    std::array<Table, count> tables_;
};

/// Maps texts to values. Rows do not move, and a look-up computes one hash.
template <class Value>
class segmented_map {
    struct hashed_key {
        explicit hashed_key(bytes_view of) : text(of), hash(std::hash<bytes_view>{}(of)) {}

        friend bool operator==(const hashed_key& key, bytes_view other) {
            return key.text == other;
        }

        bytes_view text;
        std::size_t hash;
    };

    /// Without `noexcept`, the standard library keeps the hash in each row, and a growing table
    /// need not read the keys again.
    struct key_hash {
        using is_transparent = void;

        std::size_t operator()(bytes_view key) const { return hashed_key{key}.hash; }

        std::size_t operator()(const hashed_key& key) const { return key.hash; }
    };

public:
    using segment = std::unordered_map<bytes, Value, key_hash, std::equal_to<>>;
    using row = typename segment::value_type;
    using node = typename segment::node_type;

    /// Null if the key has no row.
    [[nodiscard]] row* find(bytes_view key) { return find_in<row>(segments_, key); }

    [[nodiscard]] const row* find(bytes_view key) const {
        return find_in<const row>(segments_, key);
    }

    /// `make_node` may return a node of `extract`, whose memory is used again, or an empty one.
    template <class MakeNode>
    row& find_or_add(bytes_view key, MakeNode make_node) {
        const hashed_key hashed{key};
        segment& in = segments_.of(hashed.hash);
        if (const auto found = in.find(hashed); found != in.end()) {
            return *found;
        }
        node reused = make_node();
        if (reused.empty()) {
            return *in.emplace(bytes{key}, Value{}).first;
        }
        reused.key().assign(key);
        return *in.insert(std::move(reused)).position;
    }

    row& find_or_add(bytes_view key) {
        return find_or_add(key, [] { return node{}; });
    }

    /// A large segment frees its buckets when it becomes empty.
    node extract(const row& which) {
        const hashed_key hashed{which.first};
        segment& in = segments_.of(hashed.hash);
        node taken = in.extract(in.find(hashed));
        if (constexpr std::size_t kept_count_max = 200;
            in.empty() && in.bucket_count() > kept_count_max) {
            in.rehash(0);
        }
        return taken;
    }

    void clear() {
        for (segment& each : segments_.all()) {
            each.clear();
        }
    }

    [[nodiscard]] std::size_t size() const {
        const auto add = [](std::size_t sum, const segment& each) {
            return sum + each.size();
        };
        return std::accumulate(segments().begin(), segments().end(), std::size_t{0}, add);
    }

    [[nodiscard]] auto& segments() { return segments_.all(); }

    [[nodiscard]] const auto& segments() const { return segments_.all(); }

private:
    template <class Row>
    [[nodiscard]] static Row* find_in(auto& segments, bytes_view key) {
        const hashed_key hashed{key};
        auto& in = segments.of(hashed.hash);
        const auto found = in.find(hashed);
        return found != in.end() ? &*found : nullptr;
    }

    hash_segments<segment> segments_;
};

} // namespace conclave::rows
