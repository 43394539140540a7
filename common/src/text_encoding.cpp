#include "conclave/text_encoding.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <iconv.h>
#include <iterator>
#include <utility>

namespace conclave::text {

using namespace std::string_view_literals;

/// A longer mark before the one that it begins with; the last stands for all text without a mark.
const utf8_converter::encoding utf8_converter::encodings[] = {
    {"\xff\xfe\0\0"sv, "UTF-32LE"},
    {"\0\0\xfe\xff"sv, "UTF-32BE"},
    {"\xff\xfe"sv, "UTF-16LE"},
    {"\xfe\xff"sv, "UTF-16BE"},
    {"\xef\xbb\xbf"sv, nullptr},
    {""sv, nullptr},
};

std::string to_string(const encoding_error& error) {
    return fmt::format(
        "is marked as {}, but is damaged or cut off at byte {}: save it again, best as UTF-8",
        error.encoding,
        error.offset
    );
}

result<bytes, encoding_error> to_utf8(bytes_view content) {
    utf8_converter converter;
    bytes text;
    if (const auto done = converter.convert(content, text); !done) {
        return unexpected{done.error()};
    }
    if (const auto done = converter.finish(text); !done) {
        return unexpected{done.error()};
    }
    return text;
}

result<void, encoding_error> utf8_converter::convert(bytes_view piece, bytes& to) {
    waiting_.append(piece);
    return recognize(false) ? convert_units(to) : result<void, encoding_error>{};
}

result<void, encoding_error> utf8_converter::finish(bytes& to) {
    recognize(true);
    const auto done = convert_units(to);
    if (done && !waiting_.empty()) {
        return unexpected{damage()};
    }
    return done;
}

bool utf8_converter::recognize(bool is_whole) {
    if (encoding_ != nullptr) {
        return true;
    }
    const auto* const found =
        std::find_if(std::begin(encodings), std::end(encodings), [&](const encoding& each) {
            const bool may_become = !is_whole && each.mark.starts_with(waiting_);
            return may_become || waiting_.starts_with(each.mark);
        });
    if (!waiting_.starts_with(found->mark)) {
        return false;
    }
    encoding_ = found;
    converted_size_ = found->mark.size();
    waiting_.erase(0, converted_size_);
    return true;
}

result<void, encoding_error> utf8_converter::convert_units(bytes& to) {
    if (encoding_->name == nullptr) {
        to += std::exchange(waiting_, {});
        return {};
    }
    iconv_t converter = ::iconv_open("UTF-8", encoding_->name);
    if (reinterpret_cast<std::intptr_t>(converter) == -1) {
        return unexpected{damage()};
    }
    bytes text(2 * waiting_.size(), '\0');
    char* in = waiting_.data();
    char* out = text.data();
    std::size_t in_size = waiting_.size();
    std::size_t out_size = text.size();
    // EINVAL: the rest may be the first half of a character.
    const bool is_damaged =
        ::iconv(converter, &in, &in_size, &out, &out_size) == SIZE_MAX && errno != EINVAL;
    ::iconv_close(converter);
    to.append(text.data(), out);
    converted_size_ += waiting_.size() - in_size;
    waiting_.erase(0, waiting_.size() - in_size);
    return is_damaged ? unexpected{damage()} : result<void, encoding_error>{};
}

encoding_error utf8_converter::damage() const {
    return {std::string_view{encoding_->name}.substr(0, "UTF-16"sv.size()), converted_size_};
}

} // namespace conclave::text
