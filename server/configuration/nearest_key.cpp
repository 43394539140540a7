#include "server/configuration/known_keys.hpp"

#include <conclave/nearest_word.hpp>

#include <algorithm>

namespace conclave::configuration {

std::string nearest_key(std::string_view key) {
    text::nearest_word whole{key};
    const std::size_t dot = std::min(key.find('.'), key.size());
    text::nearest_word family{key.substr(0, dot)};
    for (const key_rule& rule : known_keys()) {
        if (!rule.name.ends_with(".*")) {
            whole.offer(rule.name);
        } else if (dot + 1 < key.size()) { // with nothing after the dot, there is no rest to keep
            family.offer(
                std::string_view{rule.name}.substr(0, rule.name.size() - 2), key.substr(dot)
            );
        }
    }
    return whole.best().empty() ? family.best() : whole.best();
}

} // namespace conclave::configuration
