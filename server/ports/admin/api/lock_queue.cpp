#include "server/ports/admin/api/lock_queue.hpp"

#include <conclave/lock_names.hpp>
#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace conclave::admin {

std::optional<std::int64_t> sequence_of(bytes_view name) {
    constexpr std::size_t digit_count = 10;
    if (name.size() < digit_count) {
        return std::nullopt;
    }
    const auto number = text::to_number<std::uint64_t>(name.substr(name.size() - digit_count));
    if (!number) {
        return std::nullopt;
    }
    // After the counter has wrapped, a minus sign follows the "lock-" or "__lock__" of the name.
    constexpr std::int64_t counter_range = std::int64_t{1} << 32U;
    const bytes_view prefix = name.substr(0, name.size() - digit_count);
    const bool is_negative =
        (prefix.ends_with("--") || prefix.ends_with("__-")) && name[prefix.size()] != '0';
    const auto digits = static_cast<std::int64_t>(*number);
    return is_negative ? counter_range - digits : digits;
}

bool wants_to_share(bytes_view name) {
    return name.find("__READ__") != bytes_view::npos ||
           name.find("__rlock__") != bytes_view::npos || name.starts_with("read-");
}

bool looks_like_lock(bytes_view parent, bytes_view name) {
    constexpr bytes_view recipe_words[] = {
        "lock", "__READ__", "__WRIT__", "lease", "latch", "read-", "write-", "x-", "n_"};
    constexpr bytes_view parent_words[] = {
        "lock", "mutex", "election", "leader", "latch", "semaphore", "lease"};
    const bytes lower_parent = text::lower_case(parent);
    return std::ranges::any_of(
               recipe_words,
               [&](bytes_view word) {
                   // The short ones begin the name; Curator puts "_c_<uuid>-" before it.
                   const std::size_t at = name.find(word);
                   return at == 0 || (at != bytes_view::npos && word.size() > 3);
               }
           ) ||
           std::ranges::any_of(parent_words, [&](bytes_view word) {
               return lower_parent.find(word) != bytes::npos;
           });
}

std::optional<bytes> identifier_in(const std::optional<bytes>& data) {
    constexpr std::size_t size_max = 80;
    const auto is_control = [](char each) {
        return static_cast<unsigned char>(each) < 0x20 || each == 0x7f;
    };
    if (!data || data->empty() || data->size() > 4096 || !utf8::is_valid(*data) ||
        std::ranges::any_of(*data, is_control)) {
        return std::nullopt;
    }
    std::size_t end = std::min(size_max, data->size());
    while (end < data->size() && (static_cast<unsigned char>((*data)[end]) & 0xC0U) == 0x80U) {
        --end; // not within a character
    }
    return data->substr(0, end) + (end < data->size() ? "..." : "");
}

lock_queue queue_of(std::vector<zookeeper::child_copy> children) {
    std::vector<contender> all;
    for (zookeeper::child_copy& each : children) {
        if (const auto number = sequence_of(each.name)) {
            const bool shares = wants_to_share(each.name);
            all.push_back({std::move(each.name), *number, shares, std::move(each.node)});
        }
    }
    std::ranges::stable_sort(all, {}, &contender::number);
    const auto entry_of = [](const contender& each) {
        return lock_names::parse(each.name).value_or(lock_names::entry{});
    };
    const auto is_known = [&](const contender& each) {
        return entry_of(each).kind != lock_names::family::unknown;
    };
    if (std::ranges::any_of(all, is_known)) { // The recipes pass over other persistent nodes.
        std::erase_if(all, [&](const contender& each) {
            return !is_known(each) && each.node && each.node->about.ephemeral_owner == session_id{};
        });
    }
    lock_queue queue;
    std::map<lock_names::family, bool> has_writer; // of each family that stands further ahead
    for (contender& each : all) {
        const lock_names::entry own = entry_of(each);
        const bool waits = std::ranges::any_of(has_writer, [&](const auto& ahead) {
            return (ahead.second || !each.shares) && (!own.is_selective || ahead.first == own.kind);
        });
        has_writer[own.kind] = has_writer[own.kind] || !each.shares;
        (waits ? queue.waiters : queue.holders).push_back(std::move(each));
    }
    return queue;
}

void lock_finder::add(session_id owner, bytes_view path) {
    const std::size_t slash = path.rfind('/');
    const bytes_view name = path.substr(slash + 1);
    const std::optional<std::int64_t> number = sequence_of(name);
    if (!number) {
        return;
    }
    const bytes parent{slash == 0 ? bytes_view{"/"} : path.substr(0, slash)};
    if (locks_.size() == lock_count_max && !locks_.contains(parent)) {
        is_truncated_ = true;
        return;
    }
    lock& at = locks_[parent];
    if (at.contender_count == 0 || *number < at.least) {
        at.least = *number;
        at.holder = name;
        at.session = owner;
    }
    ++at.contender_count;
}

} // namespace conclave::admin
