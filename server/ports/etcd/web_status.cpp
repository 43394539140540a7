#include "server/ports/etcd/web_status.hpp"

namespace conclave::etcd {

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
