#include "server/ports/etcd/websocket_frames.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

namespace {

// The first byte of a frame.
constexpr unsigned final_bit = 0x80;
constexpr unsigned reserved_bits = 0x70;
constexpr unsigned opcode_bits = 0x0f;

// The second byte has the size, or says how many further bytes have it.
constexpr unsigned masked_bit = 0x80;
constexpr unsigned size_bits = 0x7f;
constexpr unsigned short_size_max = 125;
constexpr unsigned size_in_two_bytes = 126;
constexpr unsigned size_in_eight_bytes = 127;

constexpr std::size_t frame_start_size = 2;
constexpr std::size_t mask_size = 4;

std::size_t size_byte_count(unsigned second_byte) {
    const unsigned told = second_byte & size_bits;
    return told <= short_size_max ? 0 : told == size_in_two_bytes ? 2 : 8;
}

} // namespace

void append_websocket_head(bytes& to, websocket_opcode what, std::size_t size, bool is_final) {
    const unsigned second_byte = size <= short_size_max ? static_cast<unsigned>(size)
                                 : size <= 0xffff       ? size_in_two_bytes
                                                        : size_in_eight_bytes;
    to += static_cast<char>((is_final ? final_bit : 0U) | static_cast<unsigned>(what));
    to += static_cast<char>(second_byte);
    for (std::size_t left = size_byte_count(second_byte); left > 0; --left) {
        to += static_cast<char>(std::uint64_t{size} >> (8 * (left - 1)));
    }
}

websocket_reader::event websocket_reader::read(bytes_view& from, bytes& payload) {
    payload.clear();
    while (head_.size() < head_size()) {
        if (from.empty()) {
            return event::need_more;
        }
        head_ += from.front();
        from.remove_prefix(1);
        if (head_.size() == frame_start_size && !has_valid_start()) {
            return event::malformed;
        }
    }
    unmask(from, is_control() ? control_ : payload);
    if (read_size_ == payload_size()) {
        return end_frame(payload);
    }
    return payload.empty() ? event::need_more : event::data;
}

void websocket_reader::unmask(bytes_view& from, bytes& to) {
    const bytes_view mask = bytes_view{head_}.substr(head_.size() - mask_size);
    const bytes_view piece =
        from.substr(0, std::min<std::uint64_t>(from.size(), payload_size() - read_size_));
    from.remove_prefix(piece.size());
    for (const char each : piece) {
        to += static_cast<char>(each ^ mask[read_size_++ % mask_size]);
    }
}

websocket_reader::event websocket_reader::end_frame(bytes& payload) {
    event ended = event::need_more; // a pong asks for nothing
    if (is_control()) {
        payload = std::exchange(control_, {});
        ended = opcode() == websocket_opcode::ping ? event::ping : ended;
        ended = opcode() == websocket_opcode::close ? event::close : ended;
    } else {
        is_in_message_ = !is_final();
        ended = is_final() ? event::message_end : event::data;
    }
    head_.clear();
    read_size_ = 0;
    return ended;
}

websocket_opcode websocket_reader::opcode() const {
    return static_cast<websocket_opcode>(head_byte(0) & opcode_bits);
}

bool websocket_reader::is_final() const {
    return (head_byte(0) & final_bit) != 0;
}

bool websocket_reader::has_valid_start() const {
    if ((head_byte(0) & reserved_bits) != 0 || (head_byte(1) & masked_bit) == 0) {
        return false;
    }
    if (is_control()) {
        return opcode() <= websocket_opcode::pong && is_final() &&
               size_byte_count(head_byte(1)) == 0;
    }
    return opcode() <= websocket_opcode::binary &&
           is_in_message_ == (opcode() == websocket_opcode::continuation);
}

std::size_t websocket_reader::head_size() const {
    return head_.size() < frame_start_size
               ? frame_start_size
               : frame_start_size + size_byte_count(head_byte(1)) + mask_size;
}

std::uint64_t websocket_reader::payload_size() const {
    const std::size_t count = size_byte_count(head_byte(1));
    std::uint64_t size = count == 0 ? head_byte(1) & size_bits : 0;
    for (std::size_t index = 0; index < count; ++index) {
        size = size << 8U | head_byte(frame_start_size + index);
    }
    return size;
}

} // namespace conclave::etcd
