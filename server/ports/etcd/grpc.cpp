#include "server/ports/etcd/grpc.hpp"

#include "server/ports/etcd/grpc_health.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::etcd {

namespace {

/// Whether there is a call whose path begins so: "/etcdserverpb.KV/".
bool is_service(bytes_view prefix) {
    const auto has_prefix = [prefix](const kv::method_description& each) {
        return each.path.starts_with(prefix);
    };
    return prefix == health_service_path || std::ranges::any_of(kv::public_methods(), has_prefix);
}

} // namespace

grpc_status grpc_status_of(kv::error which) {
    const kv::status status = kv::status_of(which);
    return {status.code, bytes{status.text}};
}

grpc_status grpc_status_of(kv::error which, kv::method in) {
    const kv::status status = kv::status_of(which, in);
    return {status.code, bytes{status.text}};
}

bytes_view token_in(bytes_view field) {
    constexpr bytes_view bearer = "Bearer ";
    constexpr std::size_t size_max = 128; // valid ones are shorter
    if (field.starts_with("Basic ")) {
        return {}; // meant for a proxy
    }
    return field.substr(field.starts_with(bearer) ? bearer.size() : 0, size_max);
}

bool is_grpc_type(bytes_view content_type) {
    return content_type.substr(0, content_type.find_first_of("+;")) == "application/grpc";
}

std::optional<kv::method> find_method(bytes_view path) {
    for (const kv::method_description& each : kv::public_methods()) {
        if (each.path == path) {
            return each.what;
        }
    }
    return std::nullopt;
}

grpc_status status_of_unknown(bytes_view path) {
    const std::size_t slash = path.rfind('/');
    if (slash == 0 || slash == bytes_view::npos) {
        return {
            kv::grpc_code::resource_exhausted, fmt::format("malformed method name: \"{}\"", path)};
    }
    const bytes_view service = path.substr(1, slash - 1);
    if (!is_service(path.substr(0, slash + 1))) {
        return {kv::grpc_code::unimplemented, fmt::format("unknown service {}", service)};
    }
    return {
        kv::grpc_code::unimplemented,
        fmt::format("unknown method {} for service {}", path.substr(slash + 1), service)};
}

std::optional<std::chrono::nanoseconds> parse_timeout(bytes_view text) {
    using namespace std::chrono;
    constexpr std::size_t digit_count_max = 8;
    if (text.size() < 2 || text.size() > digit_count_max + 1) {
        return std::nullopt;
    }
    std::int64_t count = 0;
    for (const char digit : text.substr(0, text.size() - 1)) {
        if (digit < '0' || digit > '9') {
            return std::nullopt;
        }
        count = count * 10 + (digit - '0');
    }
    switch (text.back()) {
    case 'H':
        // Eight digits of hours are more than 64 bits of nanoseconds hold.
        return hours{std::min<std::int64_t>(count, 1'000'000)};
    case 'M':
        return minutes{count};
    case 'S':
        return seconds{count};
    case 'm':
        return milliseconds{count};
    case 'u':
        return microseconds{count};
    case 'n':
        return nanoseconds{count};
    default:
        return std::nullopt;
    }
}

bytes grpc_message_of(bytes_view text) {
    bytes encoded;
    for (const char each : text) {
        if (each < ' ' || each > '~' || each == '%') {
            fmt::format_to(std::back_inserter(encoded), "%{:02X}", static_cast<std::uint8_t>(each));
        } else {
            encoded += each;
        }
    }
    return encoded;
}

// ---- messages ----

message_reader::result message_reader::read(bytes_view& from, std::size_t size_max) {
    if (prefix_size_ < message_prefix_size) {
        const std::size_t count = std::min(message_prefix_size - prefix_size_, from.size());
        std::copy_n(from.begin(), count, prefix_.begin() + prefix_size_);
        prefix_size_ += count;
        from.remove_prefix(count);
        if (prefix_size_ < message_prefix_size) {
            return result::need_more;
        }
    }
    if (const result checked = check_prefix(size_max); checked != result::whole) {
        return checked;
    }
    const bytes_view piece = from.substr(0, announced_size() - arrived_size_);
    from.remove_prefix(piece.size());
    arrived_size_ += piece.size();
    if (flag() != 1) {
        message_ += piece;
        return arrived_size_ == announced_size() ? result::whole : result::need_more;
    }
    // Thousands of requests may wait for their windows, and an inflater for each would be too much.
    constexpr std::size_t first_part_size = rationed_window_size - message_prefix_size;
    if (arrived_size_ <= first_part_size && announced_size() > first_part_size) {
        packed_ += piece;
        return result::need_more;
    }
    return packed_.empty() ? unpack(piece, size_max)
                           : unpack(std::exchange(packed_, {}).append(piece), size_max);
}

message_reader::result message_reader::unpack(bytes_view piece, std::size_t size_max) {
    if (!gzip_) {
        gzip_.emplace();
    }
    const std::size_t size_before = message_.size();
    const gzip_reader::result outcome = gzip_->read(piece, message_, size_max);
    unpacked_size_ += message_.size() - size_before;
    if (outcome != gzip_reader::result::good) {
        return outcome == gzip_reader::result::damaged ? result::damaged
                                                       : result::too_large_unpacked;
    }
    if (arrived_size_ < announced_size()) {
        return result::need_more;
    }
    return gzip_->is_complete() ? result::whole : result::damaged;
}

message_reader::result message_reader::check_prefix(std::size_t size_max) const {
    if (flag() == 1 && !accepts_gzip_) {
        return result::compressed;
    }
    if (flag() > 1) {
        return result::unknown_flag;
    }
    return announced_size() > size_max ? result::too_large : result::whole;
}

std::size_t message_reader::announced_size() const {
    std::size_t size = 0;
    for (std::size_t index = 1; index < message_prefix_size; ++index) {
        size = (size << 8U) | prefix_[index];
    }
    return size;
}

bytes message_reader::take() {
    prefix_size_ = 0;
    arrived_size_ = 0;
    gzip_.reset();
    return std::exchange(message_, {});
}

void message_queue::push(
    bytes first, std::shared_ptr<const bytes> rest, std::vector<bytes> pieces
) {
    std::size_t size = first.size() + (rest == nullptr ? 0 : rest->size());
    for (const bytes& each : pieces) {
        size += each.size();
    }
    add(std::move(first), std::move(rest), size).prefix_size = message_prefix_size;
    for (bytes& each : pieces) {
        if (!each.empty()) { // `move` would not reach an empty one at the end
            add(std::move(each), nullptr, size);
        }
    }
    parts_.back().ends_message = true;
    size_ += message_prefix_size + size;
}

message_queue::part&
message_queue::add(bytes first, std::shared_ptr<const bytes> rest, std::size_t message_size) {
    const auto holders = static_cast<std::size_t>(rest.use_count());
    const std::size_t shared_size = holders == 0 ? 0 : rest->size() / holders;
    const std::size_t memory_size = sizeof(part) + first.size() + shared_size;
    memory_size_ += memory_size;
    parts_.push_back({std::move(first), std::move(rest), memory_size, 0, message_size});
    return parts_.back();
}

std::size_t message_queue::move(std::size_t count, bytes& out) {
    CONCLAVE_ASSERT(count <= size_);
    size_ -= count;
    std::size_t completed = 0;
    while (count > 0) {
        const part& front = parts_.front();
        const std::size_t moved = std::min(count, front.size() - sent_);
        append_front(moved, out);
        count -= moved;
        sent_ += moved;
        if (sent_ == front.size()) {
            completed += front.ends_message ? front.message_size : 0;
            memory_size_ -= front.memory_size;
            parts_.pop_front();
            sent_ = 0;
        }
    }
    return completed;
}

/// Appends the next `count` bytes of the first part.
void message_queue::append_front(std::size_t count, bytes& out) const {
    const part& front = parts_.front();
    const std::size_t size = front.message_size;
    const std::array<char, message_prefix_size> prefix{
        0,
        static_cast<char>(size >> 24U),
        static_cast<char>(size >> 16U),
        static_cast<char>(size >> 8U),
        static_cast<char>(size)};
    std::size_t skipped = sent_;
    const auto append = [&](bytes_view text) {
        const bytes_view rest = text.substr(std::min(skipped, text.size()));
        out += rest.substr(0, count);
        skipped -= text.size() - rest.size();
        count -= std::min(count, rest.size());
    };
    append({prefix.data(), front.prefix_size});
    append(front.first);
    if (front.rest != nullptr) {
        append(*front.rest);
    }
}

} // namespace conclave::etcd
