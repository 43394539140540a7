#include "conclave/lock_names.hpp"

#include <conclave/text.hpp>

#include <array>

namespace conclave::lock_names {

namespace {

struct marker {
    std::string_view text;
    family kind;
    bool shares;
};

constexpr std::array<marker, 6> markers{{
    {curator_lock, family::mutex, false},
    {curator_latch, family::latch, false},
    {curator_read, family::read_write, true},
    {curator_write, family::read_write, false},
    {kazoo_lock, family::kazoo, false},
    {kazoo_read, family::kazoo, true},
}};

/// Servers write `%010d`: 0000000007, -000000007, -2147483648.
constexpr std::size_t number_width = 10;

std::optional<std::int32_t> as_sequence_number(std::string_view digits) {
    const bool has_width = digits.size() == number_width ||
                           (digits.size() == number_width + 1 && digits.starts_with('-'));
    return has_width ? text::to_number<std::int32_t>(digits) : std::nullopt;
}

/// Curator writes `_c_<uuid>-` before the marker, and kazoo a UUID without dashes. Go's library
/// matches neither, and it never passes a znode: it waits, or fails on a name that it cannot parse.
bool is_selective(std::string_view unique, family kind) {
    constexpr std::size_t kazoo_size = 32;
    constexpr std::size_t curator_size = 40;
    const bool has_shape = kind == family::kazoo
                               ? unique.size() == kazoo_size
                               : unique.size() == curator_size && unique.starts_with("_c_");
    return has_shape && unique.find(conclave_signature) == std::string_view::npos;
}

/// Without a marker, a dash before the digits is a sign only if it follows another separator.
std::optional<std::int32_t> trailing_number(std::string_view name) {
    for (const std::size_t size : {number_width + 1, number_width}) {
        if (name.size() < size) {
            continue;
        }
        const std::string_view before = name.substr(0, name.size() - size);
        const auto number = as_sequence_number(name.substr(before.size()));
        const bool may_have_sign = before.ends_with('-') || before.ends_with('_');
        if (number && (name[before.size()] != '-' || may_have_sign)) {
            return number;
        }
    }
    return std::nullopt;
}

} // namespace

std::optional<entry> parse(std::string_view name) {
    for (const marker& each : markers) {
        const std::size_t place = name.rfind(each.text);
        if (place == std::string_view::npos) {
            continue;
        }
        if (const auto number = as_sequence_number(name.substr(place + each.text.size()))) {
            return entry{
                *number, each.kind, each.shares, is_selective(name.substr(0, place), each.kind)};
        }
    }
    const auto number = trailing_number(name);
    return number ? std::optional{entry{*number}} : std::nullopt;
}

bool overtakes(const entry& later, const entry& earlier) {
    return later.is_selective && later.kind != earlier.kind && !(later.shares && earlier.shares);
}

std::string_view describe(family kind) {
    switch (kind) {
    case family::mutex:
        return "Curator's InterProcessMutex or LeaderSelector";
    case family::latch:
        return "Curator's LeaderLatch";
    case family::read_write:
        return "Curator's InterProcessReadWriteLock";
    case family::kazoo:
        return "kazoo's Lock or Election";
    case family::unknown:
        break;
    }
    return "an unknown recipe";
}

} // namespace conclave::lock_names
