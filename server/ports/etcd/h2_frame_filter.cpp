#include "server/ports/etcd/h2_frame_filter.hpp"

#include <algorithm>
#include <nghttp2/nghttp2.h>

namespace conclave::etcd {

namespace {

/// The first nine bytes of a frame (RFC 9113, 4.1).
struct frame_head {
    static constexpr std::size_t encoded_size = 9;

    explicit frame_head(bytes_view encoded)
        : size(number_in(encoded.substr(0, 3)))
        , type(static_cast<std::uint8_t>(encoded[3]))
        , stream(number_in(encoded.substr(5, 4)) & 0x7fff'ffffU) {}

    static std::uint32_t number_in(bytes_view digits) {
        std::uint32_t number = 0;
        for (const char each : digits) {
            number = number << 8U | static_cast<std::uint8_t>(each);
        }
        return number;
    }

    [[nodiscard]] bool is_ignored(std::uint32_t last_opened) const {
        constexpr std::uint32_t frame_size_max = 16384;
        if (type == NGHTTP2_GOAWAY) {
            return stream == 0 && size >= 8 && size <= frame_size_max;
        }
        return (type == NGHTTP2_RST_STREAM || type == NGHTTP2_WINDOW_UPDATE) && size == 4 &&
               stream > last_opened;
    }

    std::uint32_t size; ///< of the payload
    std::uint8_t type;
    std::uint32_t stream;
};

} // namespace

void h2_frame_filter::read(bytes_view data, function_ref<void(bytes_view)> pass) {
    while (!data.empty()) {
        std::size_t size = 0;
        if (is_dropping_ && rest_size_ > 0) {
            size = std::min(rest_size_, data.size());
            rest_size_ -= size;
        } else if (size = head_.empty() ? measure_passing(data) : 0; size > 0) {
            pass(data.substr(0, size));
        } else {
            size = std::min(frame_head::encoded_size - head_.size(), data.size());
            head_ += data.substr(0, size);
        }
        data.remove_prefix(size);
        if (head_.size() == frame_head::encoded_size) {
            begin_frame(head_);
            if (!is_dropping_) {
                pass(head_);
            }
            head_.clear();
        }
    }
}

std::size_t h2_frame_filter::measure_passing(bytes_view data) {
    std::size_t size = 0;
    while (true) {
        const std::size_t part_size = std::min(rest_size_, data.size() - size);
        rest_size_ -= part_size;
        size += part_size;
        const bytes_view head = data.substr(size, frame_head::encoded_size);
        if (head.size() < frame_head::encoded_size || frame_head{head}.is_ignored(last_opened_)) {
            return size;
        }
        begin_frame(head);
        size += head.size();
    }
}

void h2_frame_filter::begin_frame(bytes_view head) {
    const frame_head begun{head};
    rest_size_ = begun.size;
    is_dropping_ = begun.is_ignored(last_opened_);
    if (begun.type == NGHTTP2_HEADERS) {
        last_opened_ = std::max(last_opened_, begun.stream);
    }
}

} // namespace conclave::etcd
