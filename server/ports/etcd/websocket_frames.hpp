/// Reads and writes the frames of WebSocket (RFC 6455, 5).
#pragma once

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::etcd {

enum class websocket_opcode : std::uint8_t {
    continuation = 0,
    text = 1,
    binary = 2,
    close = 8,
    ping = 9,
    pong = 10,
};

/// Appends the head of a frame from the server with `size` bytes. `is_final`: it ends its message.
void append_websocket_head(
    bytes& to, websocket_opcode what, std::size_t size, bool is_final = true
);

/// Reads the frames of a client. It passes on messages in the pieces in which they arrive, so it
/// keeps no more than the head of a frame, or a control frame of 125 bytes.
class websocket_reader {
public:
    enum class event {
        need_more,
        data,        ///< a piece of a message
        message_end, ///< the last piece, which may be empty
        ping,
        close,
        malformed, ///< final
    };

    /// Takes bytes off the front of `from`, up to the end of a frame, and replaces `payload`.
    [[nodiscard]] event read(bytes_view& from, bytes& payload);

    /// True within a frame, and between the frames of one message.
    [[nodiscard]] bool awaits_rest() const { return !head_.empty() || is_in_message_; }

private:
    [[nodiscard]] std::uint8_t head_byte(std::size_t index) const {
        return static_cast<std::uint8_t>(head_[index]);
    }

    [[nodiscard]] websocket_opcode opcode() const;
    [[nodiscard]] bool is_final() const;

    [[nodiscard]] bool is_control() const { return opcode() >= websocket_opcode::close; }

    [[nodiscard]] bool has_valid_start() const;
    [[nodiscard]] std::size_t head_size() const;
    [[nodiscard]] std::uint64_t payload_size() const;
    void unmask(bytes_view& from, bytes& to);
    [[nodiscard]] event end_frame(bytes& payload);

    bytes head_;                  ///< of the current frame, with the masking key
    std::uint64_t read_size_ = 0; ///< of its payload
    bytes control_;               ///< the payload of a control frame
    bool is_in_message_ = false;  ///< a continuation must follow
};

} // namespace conclave::etcd
