#include "server/configuration/takeover_options.hpp"

#include <conclave/text.hpp>

namespace conclave::configuration {

result<std::vector<server_id>, std::string> parse_server_ids(std::string_view text) {
    std::vector<server_id> ids;
    for (const std::string& each : conclave::text::parse_words(text)) {
        const auto id = parse_server_id(each);
        if (!id) {
            return unexpected{id.error()};
        }
        ids.push_back(*id);
    }
    return ids;
}

} // namespace conclave::configuration
