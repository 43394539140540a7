#include "server/ports/http/message_parts.hpp"

#include <algorithm>

namespace conclave {

std::optional<bytes_view> first_value(const name_values& all, bytes_view name) {
    const auto found = std::ranges::find(all, name, &name_values::value_type::first);
    return found == all.end() ? std::nullopt : std::optional<bytes_view>{found->second};
}

bytes_view reason_phrase(unsigned status) {
    using phrase = std::pair<unsigned, bytes_view>;
    static constexpr phrase phrases[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {415, "Unsupported Media Type"},
        {421, "Misdirected Request"},
        {422, "Unprocessable Content"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {507, "Insufficient Storage"},
    };
    const phrase* const found = std::ranges::find(phrases, status, &phrase::first);
    return found == std::end(phrases) ? "Unknown" : found->second;
}

} // namespace conclave
