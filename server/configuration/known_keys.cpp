#include "server/configuration/known_keys.hpp"

#include <algorithm>
#include <iterator>

namespace conclave::configuration {

namespace {

/// True for `ssl.*`, and then for every longer name that begins with "ssl.".
bool is_family(const key_rule& rule) {
    return rule.name.ends_with(".*");
}

std::string_view stem(const key_rule& rule) {
    return std::string_view{rule.name}.substr(0, rule.name.size() - 1);
}

} // namespace

std::vector<key_row> bind_keys(draft& into) {
    std::vector<key_row> all;
    for (const auto topic : key_topics) {
        std::ranges::move(topic(into).keys, std::back_inserter(all));
    }
    std::ranges::move(unused_keys(), std::back_inserter(all));
    return all;
}

std::span<const key_row> known_keys() {
    static draft defaults{settings{}};
    static const std::vector<key_row> all = bind_keys(defaults);
    return all;
}

std::string_view canonical_key(std::string_view key) {
    constexpr std::string_view prefix = "zookeeper.";
    return key.starts_with(prefix) ? key.substr(prefix.size()) : key;
}

const key_rule* find_key(std::string_view key, std::span<const key_row> among) {
    const key_rule* family = nullptr;
    for (const key_rule& rule : among) {
        if (rule.name == key) {
            return &rule;
        }
        const bool belongs =
            is_family(rule) && key.starts_with(stem(rule)) && key.size() > stem(rule).size();
        if (belongs && (family == nullptr || rule.name.size() > family->name.size())) {
            family = &rule;
        }
    }
    return family;
}

} // namespace conclave::configuration
