#include "server/ports/etcd/json_splitter.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace conclave::etcd {

namespace {

constexpr bytes_view white_space = " \t\r\n";

} // namespace

/// Follows the text by one character. @return whether the document ends with it
bool json_splitter::ends_document(char next) {
    if (is_in_string_) {
        if (std::exchange(is_escaped_, false)) {
            return false;
        }
        is_escaped_ = next == '\\';
        is_in_string_ = next != '"';
        return !is_in_string_ && depth_ == 0;
    }
    switch (next) {
    case '"':
        is_in_string_ = true;
        return false;
    case '{':
    case '[':
        ++depth_;
        return false;
    case '}':
    case ']':
        depth_ -= std::min<std::size_t>(depth_, 1);
        return depth_ == 0;
    default: // a number, or a word such as null, ends with white space
        return depth_ == 0 && white_space.find(next) != bytes_view::npos;
    }
}

std::optional<bytes> json_splitter::take() {
    if (scanned_size_ == 0) {
        taken_size_ = std::min(text_.find_first_not_of(white_space, taken_size_), text_.size());
    }
    const bytes_view rest = bytes_view{text_}.substr(taken_size_);
    bool is_whole = false;
    while (!is_whole && scanned_size_ < rest.size()) {
        is_whole = ends_document(rest[scanned_size_++]);
        if (is_in_string_ && !is_escaped_) { // `text_` ends with a zero byte
            scanned_size_ += std::strcspn(rest.data() + scanned_size_, "\"\\");
        }
    }
    if (!is_whole && (!is_finished_ || rest.empty())) {
        // Not after each document: that would move the rest of a piece once for each of them.
        text_.erase(0, std::exchange(taken_size_, 0));
        return std::nullopt;
    }
    taken_size_ += scanned_size_;
    return bytes{rest.substr(0, std::exchange(scanned_size_, 0))};
}

} // namespace conclave::etcd
