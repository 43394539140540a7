/// The conventions of gRPC: which path is which call, and how messages, timeouts and errors are
/// written into HTTP/2.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "server/ports/etcd/gzip_reader.hpp"

#include <conclave/types.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <vector>

namespace conclave::etcd {

/// How a call ended, as its client sees it.
struct grpc_status {
    kv::grpc_code code{};
    bytes text{};

    friend bool operator==(const grpc_status&, const grpc_status&) = default;
};

[[nodiscard]] grpc_status grpc_status_of(kv::error which);
[[nodiscard]] grpc_status grpc_status_of(kv::error which, kv::method in);

/// The login token in the value of a header field `token` or `authorization`.
[[nodiscard]] bytes_view token_in(bytes_view field);

/// Whether the value of the field `content-type` announces gRPC.
[[nodiscard]] bool is_grpc_type(bytes_view content_type);

/// The call with that path, such as "/etcdserverpb.KV/Range".
[[nodiscard]] std::optional<kv::method> find_method(bytes_view path);

/// etcd's answer to a path that it does not know.
[[nodiscard]] grpc_status status_of_unknown(bytes_view path);

/// The value of `grpc-timeout`: up to 8 digits and a unit. Nothing if it is malformed.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_timeout(bytes_view text);

/// The value of `grpc-message`: characters outside of printable ASCII are escaped.
[[nodiscard]] bytes grpc_message_of(bytes_view text);

/// Before each message: a flag, which is 0 for one that is not compressed, and the length.
inline constexpr std::size_t message_prefix_size = 5;

/// The window of a stream while a connection has too many unfinished requests (h2_windows.cpp).
inline constexpr std::int32_t rationed_window_size = 512;

/// Cuts messages out of the bytes of a stream, and unpacks compressed ones as they arrive. Its
/// memory grows with what has arrived, not with what a prefix promises.
class message_reader {
public:
    enum class result {
        need_more,
        whole,     ///< `take` returns the message
        too_large, ///< final, as the following
        too_large_unpacked,
        damaged,      ///< it cannot be unpacked
        compressed,   ///< with an encoding that was not announced
        unknown_flag, ///< neither compressed nor not
    };

    /// The client has announced gzip. It may still leave any message uncompressed.
    void accept_gzip() { accepts_gzip_ = true; }

    /// Takes bytes off the front of `from`, up to the end of a message.
    [[nodiscard]] result read(bytes_view& from, std::size_t size_max);

    /// The whole message. The next one begins.
    [[nodiscard]] bytes take();

    /// True between two messages.
    [[nodiscard]] bool is_at_start() const { return prefix_size_ == 0; }

    /// Of the current message, as its prefix says. Precondition: the prefix is whole.
    [[nodiscard]] std::size_t announced_size() const;

    [[nodiscard]] bool has_prefix() const { return prefix_size_ == message_prefix_size; }

    /// Bytes of the current message that have not arrived. Precondition: the prefix is whole.
    [[nodiscard]] std::size_t missing_size() const { return announced_size() - arrived_size_; }

    /// Bytes of memory for the current message.
    [[nodiscard]] std::size_t size() const {
        return message_.size() + packed_.size() + (gzip_ ? gzip_reader::memory_size : 0);
    }

    /// Bytes that all compressed messages have yielded so far.
    [[nodiscard]] std::size_t unpacked_size() const { return unpacked_size_; }

    [[nodiscard]] int flag() const { return prefix_[0]; }

private:
    [[nodiscard]] result check_prefix(std::size_t size_max) const;
    [[nodiscard]] result unpack(bytes_view piece, std::size_t size_max);

    std::array<std::uint8_t, message_prefix_size> prefix_{};
    std::size_t prefix_size_ = 0;
    std::size_t arrived_size_ = 0; ///< of the current message, without its prefix
    bytes message_;
    bytes packed_; ///< the beginning of a compressed message, before it is unpacked
    bool accepts_gzip_ = false;
    std::optional<gzip_reader> gzip_; ///< within a compressed message
    std::size_t unpacked_size_ = 0;
};

/// The messages of a stream that wait to be sent.
class message_queue {
public:
    /// Appends the message that consists of `first`, `rest`, which may be null, and `pieces`. Each
    /// piece is freed as soon as it has left.
    void push(bytes first, std::shared_ptr<const bytes> rest, std::vector<bytes> pieces = {});

    /// With the prefixes.
    [[nodiscard]] std::size_t size() const { return size_; }

    /// Bytes of memory. A part that many queues share counts in each with its fraction.
    [[nodiscard]] std::size_t memory_size() const { return memory_size_; }

    /// Moves the first `count` bytes to the end of `out`. Precondition: there are that many.
    /// @return the size, without prefixes, of the messages that have left completely
    std::size_t move(std::size_t count, bytes& out);

private:
    /// A message, or a piece of one.
    struct part {
        bytes first;
        std::shared_ptr<const bytes> rest;
        std::size_t memory_size{};
        std::size_t prefix_size{}; ///< 0 unless it begins its message
        std::size_t message_size{};
        bool ends_message = false;

        [[nodiscard]] std::size_t size() const {
            return prefix_size + first.size() + (rest == nullptr ? 0 : rest->size());
        }
    };

    part& add(bytes first, std::shared_ptr<const bytes> rest, std::size_t message_size);
    void append_front(std::size_t count, bytes& out) const;

    std::list<part> parts_;
    std::size_t sent_ = 0; ///< of the first part, with its prefix
    std::size_t size_ = 0;
    std::size_t memory_size_ = 0;
};

} // namespace conclave::etcd
