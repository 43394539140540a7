#include "conclave/path.hpp"

#include <boost/locale/utf.hpp>

#include <algorithm>

namespace conclave {

namespace utf8 {

namespace {

struct decoded {
    char32_t character{};
    std::size_t size{}; ///< 0: malformed
};

/// The character at the front of `text`, which must not be empty. Refuses overlong forms,
/// surrogates and what lies beyond U+10FFFF.
decoded decode_front(bytes_view text) {
    namespace utf = boost::locale::utf;
    const char* next = text.data();
    const utf::code_point found = utf::utf_traits<char>::decode(next, text.data() + text.size());
    return found == utf::illegal || found == utf::incomplete
               ? decoded{}
               : decoded{found, static_cast<std::size_t>(next - text.data())};
}

bytes_view without_leading_ascii(bytes_view text) {
    return {std::ranges::find_if(text, [](char each) { return (each & 0x80) != 0; }), text.end()};
}

} // namespace

bool is_valid(bytes_view text) {
    for (text = without_leading_ascii(text); !text.empty(); text = without_leading_ascii(text)) {
        const decoded front = decode_front(text);
        if (front.size == 0) {
            return false;
        }
        text.remove_prefix(front.size);
    }
    return true;
}

bytes replace_invalid(bytes_view text) {
    if (without_leading_ascii(text).empty()) {
        return bytes{text};
    }
    bytes out;
    out.reserve(text.size());
    while (!text.empty()) {
        const decoded front = decode_front(text);
        if (front.size == 0) {
            out += "\xef\xbf\xbd";
            text.remove_prefix(1);
        } else {
            out += text.substr(0, front.size);
            text.remove_prefix(front.size);
        }
    }
    return out;
}

} // namespace utf8

namespace path {

namespace {

/// Characters that no path may hold. What ZooKeeper sees as UTF-16 surrogates (all beyond U+FFFF)
/// is among them.
bool is_refused(char32_t character) {
    return character <= 0x1f || (character >= 0x7f && character <= 0x9f) ||
           (character >= 0xd800 && character <= 0xf8ff) || character >= 0xfff0;
}

bool has_only_allowed_characters(bytes_view text) {
    while (!text.empty()) {
        const auto octet = static_cast<unsigned char>(text.front());
        if (octet >= 0x20 && octet < 0x7f) {
            text.remove_prefix(1);
            continue;
        }
        const utf8::decoded front = utf8::decode_front(text);
        if (front.size == 0 || is_refused(front.character)) {
            return false;
        }
        text.remove_prefix(front.size);
    }
    return true;
}

bool is_allowed_component(bytes_view component) {
    return !component.empty() && component != "." && component != "..";
}

} // namespace

bool is_valid(bytes_view path) {
    if (path.empty() || path.front() != '/') {
        return false;
    }
    if (path.size() == 1) {
        return true;
    }
    bytes_view rest = path.substr(1);
    while (true) {
        const std::size_t slash = rest.find('/');
        if (!is_allowed_component(rest.substr(0, slash))) {
            return false;
        }
        if (slash == bytes_view::npos) {
            return has_only_allowed_characters(path);
        }
        rest.remove_prefix(slash + 1);
    }
}

bytes_view parent_of(bytes_view path) {
    const std::size_t slash = path.rfind('/');
    if (slash == bytes_view::npos || path.size() == 1) {
        return {};
    }
    return path.substr(0, std::max<std::size_t>(slash, 1));
}

bytes_view name_of(bytes_view path) {
    const std::size_t slash = path.rfind('/');
    return slash == bytes_view::npos ? path : path.substr(slash + 1);
}

bytes join(bytes_view parent, bytes_view name) {
    bytes joined;
    joined.reserve(parent.size() + 1 + name.size());
    joined += parent;
    if (parent != "/") {
        joined += '/';
    }
    joined += name;
    return joined;
}

bool is_at_or_below(bytes_view path, bytes_view ancestor) {
    if (ancestor == "/") {
        return !path.empty() && path.front() == '/';
    }
    return path.starts_with(ancestor) &&
           (path.size() == ancestor.size() || path[ancestor.size()] == '/');
}

} // namespace path

} // namespace conclave
