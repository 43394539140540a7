#include "server/ports/etcd/web_status.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::etcd {

namespace {

constexpr std::array<std::pair<unsigned, bytes_view>, 16> phrases{{
    {200, "OK"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {412, "Precondition Failed"},
    {415, "Unsupported Media Type"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
}};

} // namespace

bytes_view reason_phrase(unsigned status) {
    const auto* const found =
        std::ranges::find(phrases, status, &std::pair<unsigned, bytes_view>::first);
    return found == phrases.end() ? "Unknown" : found->second;
}

unsigned web_status_of(kv::grpc_code code) {
    using enum kv::grpc_code;
    switch (code) {
    case ok:
        return 200;
    case cancelled:
        return 408;
    case invalid_argument:
    case out_of_range:
        return 400;
    case deadline_exceeded:
        return 504;
    case not_found:
        return 404;
    case already_exists:
    case aborted:
        return 409;
    case permission_denied:
        return 403;
    case unauthenticated:
        return 401;
    case resource_exhausted:
        return 429;
    case failed_precondition:
        return 412;
    case unimplemented:
        return 501;
    case unavailable:
        return 503;
    case unknown:
    case internal:
    case data_loss:
        return 500;
    }
    return 500;
}

} // namespace conclave::etcd
