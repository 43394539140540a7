#include "server/configuration/binary_file.hpp"

#include <conclave/text_encoding.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::configuration {

namespace {

using namespace std::string_view_literals;

struct packed_format {
    std::size_t offset;
    bytes_view signature;
    std::string_view description;
};

constexpr packed_format packed_formats[] = {
    {0, "\x1f\x8b", "compressed with gzip"},
    {0, "PK\x03\x04", "a compressed zip archive"},
    {0, "\xfd\x37zXZ\0"sv, "compressed with xz"},
    {0, "\x28\xb5\x2f\xfd", "compressed with zstd"},
    {0, "\x04\x22\x4d\x18", "compressed with lz4"},
    {4, "1AY&SY", "compressed with bzip2"},
    {257, "ustar\0"sv, "a tar archive"},
    {257, "ustar  \0"sv, "a tar archive"},
};

bool is_control_byte(char each) {
    return static_cast<unsigned char>(each) < ' ' &&
           "\t\n\f\r\x1a"sv.find(each) == bytes_view::npos;
}

/// Text in UTF-16 or UTF-32 without a byte-order mark has zeros between all its letters.
bool is_wide_text(bytes_view sample) {
    return sample.find("\0\0\0\0"sv) == bytes_view::npos &&
           std::ranges::all_of(sample, [](char each) {
               return each == '\0' || !is_control_byte(each);
           });
}

} // namespace

std::string objection_to_packed_file(bytes_view beginning) {
    for (const packed_format& each : packed_formats) {
        if (beginning.substr(std::min(each.offset, beginning.size())).starts_with(each.signature)) {
            return fmt::format("the file is {}; unpack it first", each.description);
        }
    }
    return {};
}

std::string objection_to_binary_file(bytes_view content) {
    constexpr std::size_t sample_size = 1024;
    // One in ten random bytes is a control character.
    constexpr std::size_t text_size_per_control = 25;
    constexpr std::size_t tolerated_count = 3;
    if (std::string objection = objection_to_packed_file(content); !objection.empty()) {
        return objection;
    }
    const auto text = text::to_utf8(content);
    if (!text) {
        return {}; // it has a byte-order mark, and the reader of the text names the fault
    }
    // A crash may leave zeros at the end of a text.
    const std::size_t size = text->find_last_not_of('\0') + 1;
    const bytes_view sample = bytes_view{*text}.substr(0, std::min(size, sample_size));
    const auto count = static_cast<std::size_t>(std::ranges::count_if(sample, is_control_byte));
    const bool is_text =
        count <= std::max(tolerated_count, sample.size() / text_size_per_control) ||
        is_wide_text(sample);
    return is_text ? "" : "the file holds binary data, so it is not a configuration file";
}

} // namespace conclave::configuration
