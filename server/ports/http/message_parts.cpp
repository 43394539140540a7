#include "server/ports/http/message_parts.hpp"

#include <boost/beast/http/status.hpp>

#include <algorithm>
#include <ostream> // Boost 1.81 uses it in that header without including it

namespace conclave {

std::optional<bytes_view> first_value(const name_values& all, bytes_view name) {
    const auto found = std::ranges::find(all, name, &name_values::value_type::first);
    return found == all.end() ? std::nullopt : std::optional<bytes_view>{found->second};
}

std::vector<bytes_view> request_head::parameters(bytes_view name) const {
    std::vector<bytes_view> values;
    bytes_view rest = bytes_view{target}.substr(path().size());
    while (!rest.empty()) {
        rest.remove_prefix(1); // the separator
        const bytes_view pair = rest.substr(0, rest.find('&'));
        if (pair == name) {
            values.emplace_back();
        } else if (pair.starts_with(name) && pair[name.size()] == '=') {
            values.push_back(pair.substr(name.size() + 1));
        }
        rest.remove_prefix(pair.size());
    }
    return values;
}

bytes_view reason_phrase(unsigned status) {
    return boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(status));
}

} // namespace conclave
