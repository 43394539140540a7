#include "server/ports/admin/http/http_message.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

/// "." and ".." have no business in a path that a client has resolved.
bool has_dot_components(bytes_view path) {
    while (!path.empty()) {
        const bytes_view component = path.substr(0, path.find('/'));
        if (component == "." || component == "..") {
            return true;
        }
        path.remove_prefix(std::min(path.size(), component.size() + 1));
    }
    return false;
}

result<void, bytes> parse_query(bytes_view text, name_values& into) {
    constexpr std::size_t parameter_count_max = 64;
    while (!text.empty()) {
        const bytes_view pair = text.substr(0, text.find('&'));
        text.remove_prefix(std::min(text.size(), pair.size() + 1));
        if (pair.empty()) {
            continue;
        }
        const std::size_t equals = std::min(pair.find('='), pair.size());
        const auto name = percent_decoded(pair.substr(0, equals), true);
        const auto value = percent_decoded(pair.substr(std::min(equals + 1, pair.size())), true);
        if (!name || !value) {
            return unexpected{name ? value.error() : name.error()};
        }
        if (into.size() == parameter_count_max) {
            return unexpected{bytes{"the URL has more than 64 parameters"}};
        }
        into.emplace_back(*name, *value);
    }
    return {};
}

} // namespace

bool http_request::has_flag(bytes_view name) const {
    const std::optional<bytes_view> value = parameter(name);
    return value && (value->empty() || *value == "true" || *value == "1");
}

http_response problem(unsigned status, bytes_view detail) {
    const nlohmann::ordered_json body{
        {"type", "about:blank"},
        {"title", reason_phrase(status)},
        {"status", status},
        {"detail", detail}};
    return {
        status,
        "application/problem+json",
        body.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n",
        {}};
}

result<void, bytes> parse_target(bytes_view target, http_request& into) {
    if (into.method == "OPTIONS" && target == every_path) {
        into.path = every_path;
        return {};
    }
    if (!target.starts_with('/')) {
        return unexpected{bytes{"the request target is not a path; it must begin with /"}};
    }
    target = target.substr(0, target.find('#'));
    const std::size_t question = std::min(target.find('?'), target.size());
    auto path = percent_decoded(target.substr(0, question), false);
    if (!path) {
        return unexpected{path.error()};
    }
    if (path->find('\0') != bytes::npos) {
        return unexpected{bytes{"the path must not contain a NUL byte"}};
    }
    if (has_dot_components(*path)) {
        return unexpected{bytes{"the path must not contain the components . and .."}};
    }
    into.path = *std::move(path);
    return parse_query(target.substr(std::min(question + 1, target.size())), into.query);
}

response_head
head_of(const http_response& response, std::optional<std::size_t> length, bytes date) {
    name_values fields{{"Server", "Conclave"}, {"Date", std::move(date)}};
    if (!response.content_type.empty()) {
        fields.emplace_back("Content-Type", response.content_type);
    }
    fields.insert(fields.end(), response.fields.begin(), response.fields.end());
    // A response must not be cached, taken for another type, or shown in another site's frame.
    fields.emplace_back("Cache-Control", "no-store");
    fields.emplace_back("X-Content-Type-Options", "nosniff");
    fields.emplace_back("X-Frame-Options", "DENY");
    fields.emplace_back("Referrer-Policy", "no-referrer");
    return {response.status, std::move(fields), length};
}

} // namespace conclave::admin
